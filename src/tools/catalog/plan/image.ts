// Takes the name of an image apart, and tells which programs only accompany a database.

export interface Image {
  /** The last part of the name: `postgres` for `docker.io/library/postgres:17`. */
  readonly name: string;
  /** The part before it, which is `library` for Docker's official images. */
  readonly owner: string;
  readonly tag: string;
  readonly hasDigest: boolean;
}

export function parseImage(text = ''): Image {
  const [reference = '', digest] = text.trim().split('@');
  const folders = reference.split('/');
  const [name = '', tag = ''] = (folders.pop() ?? '').split(':');
  const owner = folders.at(-1) ?? 'library';
  // A mirror may have the official images at its top. Docker's hardened images are no such copies.
  const isRegistry = folders.length === 1 && /[.:]|^localhost$/.test(owner) && owner !== 'dhi.io';
  return { name, owner: isRegistry ? 'library' : owner, tag, hasDigest: digest !== undefined };
}

export const imageNameOf = ({ image }: { readonly image?: string | undefined }) =>
  parseImage(image).name;

const anyWord = (words: string) => new RegExp(`(^|[-_])(${words.replaceAll(' ', '|')})([-_]|$)`);

/** Programs that stand between a database and its clients. */
export const PROXY_NAME_PATTERN = anyWord(
  '\\w*proxy\\w* pgpool2? pgbouncer pgcat pooler odyssey maxscale router',
);

/** Programs that are named after a database, or that run beside it from its image. */
export const COMPANION_NAME_PATTERN = anyWord(
  'exporter metrics monitor(ing)? operator backups? \\w*backrest console dashboards? ui admin ' +
    'express commander insight browser cli shell tools toolbox box connect registry rest ' +
    'reloader sidecar agent init curator manager mirror-?maker2? cruise-control',
);

export const isCompanionName = (name = '') =>
  COMPANION_NAME_PATTERN.test(name) || PROXY_NAME_PATTERN.test(name);

/**
 * Words that mark a program other than the server when they occur in an image name. In a container
 * name, they only describe the server's role.
 */
export const CLIENT_IMAGE = anyWord('clients? meta k8s');

/** Programs outside the catalog that listen on the port of a database without being one. */
export const LOOKALIKE_PROGRAMS = anyWord(
  'crate(db)? yugabyte questdb tidb pd vitess ferretdb ray nginx envoy traefik socat activemq ' +
    'artemis kapacitor logstash ocis opencloud',
);
