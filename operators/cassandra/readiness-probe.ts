// The readiness probe of a node. The kernel accepts connections even for a JVM that hangs, so the
// probe begins a TLS handshake on the clients' port and waits for the answer. It needs only bash,
// whereas nodetool would start a JVM each time.
import type { Container } from 'ordinalset';
import { CQL_PORT } from './names.ts';

const TIMEOUT_SECONDS = 5;

/** Prefixes hexadecimal bytes with their number, as TLS does. */
const sized = (lengthBytes: number, hex: string) =>
  (hex.length / 2).toString(16).padStart(2 * lengthBytes, '0') + hex;

/** A valid ClientHello of TLS 1.2, because Cassandra logs a warning for anything else. */
function clientHello(): string {
  const version = '0303';
  const random = '00'.repeat(32);
  const noSession = '00';
  const noCompression = '0100';
  const ecdheWithAesGcm = sized(2, 'c02bc02f');
  const curves = `000a${sized(2, sized(2, '001700180019'))}`;
  const signatures = `000d${sized(2, sized(2, '04030503060308040401'))}`;
  const extensions = sized(2, curves + signatures);
  const hello = version + random + noSession + ecdheWithAesGcm + noCompression + extensions;
  return `16${version}${sized(2, `01${sized(3, hello)}`)}`;
}

const SCRIPT = [
  `exec 3<>/dev/tcp/127.0.0.1/${CQL_PORT}`,
  `printf '${clientHello().replaceAll(/../g, String.raw`\x$&`)}' >&3`,
  `read -r -n 1 -t ${TIMEOUT_SECONDS} <&3`,
].join(' && ');

export const READINESS_PROBE: Container['readinessProbe'] = {
  exec: { command: ['bash', '-c', SCRIPT] },
  periodSeconds: 3,
  timeoutSeconds: TIMEOUT_SECONDS + 1,
};
