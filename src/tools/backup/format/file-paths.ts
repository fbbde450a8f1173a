// The paths of files in a backup. A name need not be UTF-8, so each character is one byte. Pure.

export const toByteString = (text: string) => Buffer.from(text).toString('latin1');

export const fromByteString = (path: string) => Buffer.from(path, 'latin1').toString();

/** For messages and listings, in which a name must stay on its line. */
export const displayPath = (path: string) => fromByteString(path).replaceAll(/\p{Cc}/gu, '?');

/** Drops empty components and `.`, but keeps `..`, so that such a path can be refused. */
export const tidyPath = (path: string) =>
  path
    .split('/')
    .filter((part) => part !== '' && part !== '.')
    .join('/');

export const isWithin = (path: string, directory: string) =>
  directory === '' || path === directory || path.startsWith(`${directory}/`);

/**
 * True if a symbolic link at `path` points to a location below `root`. `..` is allowed only at the
 * start of the target, because after another component, which may itself be a link, it could lead
 * anywhere.
 */
export function staysInside(target: string, { path, root }: { path: string; root: string }) {
  const parts = tidyPath(target).split('/');
  const ups = parts.lastIndexOf('..') + 1;
  const depth = path.split('/').length - root.split('/').length - 1;
  return (
    !target.startsWith('/') && ups <= depth && parts.slice(0, ups).every((part) => part === '..')
  );
}
