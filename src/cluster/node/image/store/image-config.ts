// Parses an image configuration. It is untrusted, so a field of the wrong type counts as absent.
import { isJsonObject, stringItems } from '../../../../core/api/meta/object.ts';
import { damagedArchiveError } from '../../../../core/archive/tar-entry.ts';

export interface ImageConfig {
  readonly architecture: string | undefined;
  readonly os: string | undefined;
  readonly variant: string | undefined;
  readonly entrypoint: readonly string[];
  readonly cmd: readonly string[];
  /** `NAME=value` */
  readonly env: readonly string[];
  /** `user`, `uid`, `user:group`, …; empty for root. */
  readonly user: string;
  readonly workingDir: string;
  /** `SIGQUIT`, `3`, …; undefined for SIGTERM. */
  readonly stopSignal: string | undefined;
  /** Paths. */
  readonly volumes: readonly string[];
  /** `5432/tcp` */
  readonly exposedPorts: readonly string[];
  readonly labels: Readonly<Record<string, string>>;
  /** When it was built: RFC 3339. */
  readonly created: string | undefined;
}

export interface ParsedConfig {
  readonly config: ImageConfig;
  /** Digests of the unpacked layers, bottom first. */
  readonly diffIds: readonly string[];
}

type Json = Readonly<Record<string, unknown>>;

/** Throws OrdinalError `ORD_IMAGE_LAYER` if the text is not an image configuration. */
export function parseImageConfig(text: string): ParsedConfig {
  const image = parseObject(text);
  const { rootfs } = image;
  const diffIds = isJsonObject(rootfs) ? rootfs['diff_ids'] : undefined;
  if (!Array.isArray(diffIds))
    throw damagedArchiveError('the configuration of the image lists no layers');
  const config = isJsonObject(image['config']) ? image['config'] : {};
  return {
    diffIds: diffIds.map(String),
    config: {
      architecture: nonEmptyString(image['architecture']),
      os: nonEmptyString(image['os']),
      variant: nonEmptyString(image['variant']),
      entrypoint: stringItems(config['Entrypoint']),
      cmd: stringItems(config['Cmd']),
      env: stringItems(config['Env']),
      user: nonEmptyString(config['User']) ?? '',
      workingDir: nonEmptyString(config['WorkingDir']) ?? '',
      stopSignal: nonEmptyString(config['StopSignal']),
      volumes: keysOf(config['Volumes']),
      exposedPorts: keysOf(config['ExposedPorts']),
      labels: labelsOf(config['Labels']),
      created: nonEmptyString(image['created']),
    },
  };
}

function parseObject(text: string): Json {
  try {
    const value: unknown = JSON.parse(text);
    if (isJsonObject(value)) return value;
  } catch {
    // Reported below.
  }
  throw damagedArchiveError('the configuration of the image is not a JSON object');
}

function nonEmptyString(value: unknown): string | undefined {
  return typeof value === 'string' && value !== '' ? value : undefined;
}

function keysOf(value: unknown): string[] {
  return isJsonObject(value) ? Object.keys(value) : [];
}

function labelsOf(value: unknown): Record<string, string> {
  const entries = isJsonObject(value) ? Object.entries(value) : [];
  return Object.fromEntries(
    entries.filter((entry): entry is [string, string] => typeof entry[1] === 'string'),
  );
}
