// Writes the audit log as JSON lines, with rotation and a limited number of old files.
import { appendFile, readFile, rename, stat } from 'node:fs/promises';
import { jsonText } from '../../../core/api/meta/exact-json.ts';
import { errorMessage, OrdinalError } from '../../../core/base/errors.ts';
import type { Logger } from '../../../core/base/logger.ts';
import { readAuditPolicy, type AuditPolicy } from '../../apiserver/audit/audit-policy.ts';

export interface AuditFile {
  /** Queues an event for writing. */
  write(event: object): void;
  /** Resolves when all events are in the file. */
  flush(): Promise<void>;
}

export interface AuditFileOptions {
  readonly path: string;
  readonly logger: Logger;
  /** Bytes after which a new file is begun. */
  readonly bytesMax?: number;
}

const FILE_BYTES_MAX = 100 * 1024 * 1024;
/** Old files that are kept: `FILE.1`, the newest, to `FILE.9`. */
const OLD_FILES_MAX = 9;
/** The maximum number of queued events. Further events are dropped, and the loss is logged. */
const WAITING_MAX = 100_000;

/** Opens nothing yet; write errors are logged. */
export function createAuditFile(options: AuditFileOptions): AuditFile {
  const { path, logger, bytesMax = FILE_BYTES_MAX } = options;
  let waiting: string[] = [];
  let writing: Promise<void> | undefined;
  let lost = 0;

  const drain = async () => {
    while (waiting.length > 0) {
      const lines = waiting;
      waiting = [];
      try {
        await rotate(path, bytesMax);
        await appendFile(path, lines.join(''), { mode: 0o600 });
      } catch (error) {
        lost += lines.length;
        logger.error('cannot write to the audit log, so audit events were lost', {
          path,
          lost,
          error: errorMessage(error),
        });
      }
    }
    writing = undefined;
  };

  return {
    write(event) {
      const line = lineOf(event);
      if (waiting.length >= WAITING_MAX || line === undefined) {
        lost += 1;
        return;
      }
      waiting.push(line);
      writing ??= drain();
    },
    async flush() {
      while (writing) await writing;
    },
  };
}

/**
 * Serializes an audit event, or returns undefined if that fails. It can fail because clients
 * control the depth and size of request bodies.
 */
function lineOf(event: object): string | undefined {
  try {
    return `${jsonText(event)}\n`;
  } catch {
    return undefined;
  }
}

async function rotate(path: string, bytesMax: number): Promise<void> {
  const size = await stat(path).then(
    (found) => found.size,
    () => 0,
  );
  if (size < bytesMax) return;
  for (let index = OLD_FILES_MAX - 1; index >= 1; index--) {
    // Missing files are ignored.
    await rename(`${path}.${index}`, `${path}.${index + 1}`).catch(() => {});
  }
  await rename(path, `${path}.1`);
}

/** Throws OrdinalError `ORD_AUDIT_POLICY`. */
export async function readAuditPolicyFile(
  path: string | undefined,
): Promise<AuditPolicy | undefined> {
  if (path === undefined) return undefined;
  try {
    const { parseYaml } = await import('../../../core/api/meta/parse-yaml.ts');
    return readAuditPolicy(parseYaml(await readFile(path)).value);
  } catch (cause) {
    if (cause instanceof OrdinalError) throw cause;
    const message = `the audit policy ${path} cannot be read: ${errorMessage(cause)}`;
    throw new OrdinalError('ORD_AUDIT_POLICY', message, { cause });
  }
}
