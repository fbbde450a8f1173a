// Advice for image pull errors, matched by the messages of containerd, CRI-O and Ordinal's kubelet.
import { WRONG_PLATFORM } from './wrong-platform.ts';

const RATE_LIMIT = /toomanyrequests|too many requests|rate limit/i;

/** The first match counts, because a network error may be wrapped in "failed to authorize". */
const REMEDIES: readonly (readonly [sign: RegExp, remedy: string, cause?: 'image'])[] = [
  [
    /ErrImageNeverPull|pull policy of Never/,
    'load the image onto the node, or change imagePullPolicy from Never',
    'image',
  ],
  [/InvalidImageName|invalid reference format/, 'correct the image name', 'image'],
  [/no space left|ENOSPC/i, 'free up disk space on the node'],
  [
    /x509: |certificate is not accepted/,
    "make the node trust the registry's CA certificate, or renew its certificate",
  ],
  [
    /HTTP response to HTTPS|does not support HTTPS/,
    'configure the node to use plain HTTP for this registry, or give the registry TLS',
  ],
  [
    RATE_LIMIT,
    "wait until the registry's rate limit ends, log in with imagePullSecrets, or use a mirror",
  ],
  [
    /cannot reach|dial tcp|no such host|proxyconnect|(i\/o|handshake) timeout|deadline exceeded|connection re(fused|set)|HTTPS_PROXY/i,
    "the node cannot reach the registry: check its host name, and the node's network, DNS and proxy (HTTPS_PROXY), or use a mirror",
  ],
  [WRONG_PLATFORM, "use an image that is built for the node's platform", 'image'],
  [
    /denied|unauthorized|forbidden|authoriz|credentials|imagePullSecret/i,
    'correct the image name, or add imagePullSecrets for its registry',
    'image',
  ],
  [
    /not found|manifest unknown|does not exist|no such (image|tag)/i,
    'correct the name or the tag of the image, or push it',
    'image',
  ],
];

/**
 * Returns advice for a failed image pull, or undefined if the cause is not recognized. `cause` is
 * the waiting container's reason and message.
 */
export const pullAdvice = (cause: string): string | undefined =>
  REMEDIES.find(([sign]) => sign.test(cause))?.[1];

export const isRateLimited = (cause: string): boolean => RATE_LIMIT.test(cause);

/** Whether the image itself is the cause, so that pulling it again will not help. */
export const isWrongImage = (cause: string): boolean =>
  REMEDIES.find(([sign]) => sign.test(cause))?.[2] === 'image';
