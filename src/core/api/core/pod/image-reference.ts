// The part of an image reference that decides the pull policy.

const HOST_PART = '(?:[a-zA-Z0-9]|[a-zA-Z0-9][a-zA-Z0-9-]*[a-zA-Z0-9])';
const HOST = `(?:${HOST_PART}(?:\\.${HOST_PART})*|\\[[a-fA-F0-9:]+\\])(?::[0-9]+)?`;
const COMPONENT = '[a-z0-9]+(?:(?:\\.|_|__|-+)[a-z0-9]+)*';
const TAG = ':([\\w][\\w.-]{0,127})';
const DIGEST = '@[A-Za-z][A-Za-z0-9]*(?:[-_+.][A-Za-z][A-Za-z0-9]*)*:[0-9a-fA-F]{32,}';
const REFERENCE = new RegExp(
  `^(?:${HOST}/)?${COMPONENT}(?:/${COMPONENT})*(?:${TAG})?(${DIGEST})?$`,
);

const NAME_MAX = 255;
/** The implicit prefix of an image name without a path. */
const LIBRARY = 'library/';

/** True if the image name, not counting its registry host, is too long for a valid reference. */
function isTooLong(image: string): boolean {
  if (LIBRARY.length + image.length <= NAME_MAX) return false;
  const bare = image.replace(/@.*$/, '').replace(/:[^/:]*$/, '');
  const [first = '', ...rest] = bare.split('/');
  if (rest.length === 0) return LIBRARY.length + bare.length > NAME_MAX;
  const path = /[.:]/.test(first) || first === 'localhost' ? rest.join('/') : bare;
  return path.length > NAME_MAX;
}

/**
 * Returns the image's tag. It is `latest` if the reference has neither tag nor digest, and empty if
 * the reference has only a digest or is invalid.
 */
function imageTag(image: string): string {
  const match = REFERENCE.exec(image);
  if (match === null || isTooLong(image)) return '';
  return match[1] ?? (match[2] === undefined ? 'latest' : '');
}

/** The default of imagePullPolicy (API-923): Always for the tag `latest`. */
export function defaultPullPolicy(image: string): 'Always' | 'IfNotPresent' {
  return imageTag(image) === 'latest' ? 'Always' : 'IfNotPresent';
}
