// The parameters of requests, as OpenAPI v3 lists them.
import type { Schema } from './named-schemas.ts';

type ParameterType = 'string' | 'boolean' | 'integer';

const query = (name: string, description: string, type: ParameterType = 'string'): Schema => ({
  name,
  in: 'query',
  description,
  schema: { type, uniqueItems: true },
});

const inPath = (name: string, description: string): Schema => ({
  name,
  in: 'path',
  description,
  required: true,
  schema: { type: 'string', uniqueItems: true },
});

export const nameParameter = (kind: string): Schema => inPath('name', `name of the ${kind}`);
export const namespaceParameter = inPath(
  'namespace',
  'object name and auth scope, such as for teams and projects',
);
export const prettyParameter = query(
  'pretty',
  'If true, the response is indented. This is the default for browsers and curl.',
);

const dryRun = query(
  'dryRun',
  'If set to All, the request is processed but its result is not stored.',
);

/** `fieldValidation` shows kubectl that the server validates fields itself (API-232). */
export const writeParameters: readonly Schema[] = [
  dryRun,
  query(
    'fieldManager',
    'The name of the actor that makes these changes, in at most 128 printable characters.',
  ),
  query(
    'fieldValidation',
    'What to do with unknown or duplicate fields in the body: Ignore, Warn (default) or Strict.',
  ),
];

export const patchParameters: readonly Schema[] = [
  ...writeParameters,
  query(
    'force',
    'For server-side apply: takes ownership of conflicting fields from their managers.',
    'boolean',
  ),
];

const howToDelete: readonly Schema[] = [
  query(
    'gracePeriodSeconds',
    'The number of seconds before the object is deleted; 0 deletes it immediately.',
    'integer',
  ),
  query(
    'ignoreStoreReadErrorWithClusterBreakingPotential',
    'Removes an object that can no longer be read, without regard to finalizers.',
    'boolean',
  ),
  query('orphanDependents', 'Deprecated: use propagationPolicy.', 'boolean'),
  query(
    'propagationPolicy',
    'How dependents are garbage collected: Orphan, Background or Foreground.',
  ),
];

const whichObjects: readonly Schema[] = [
  query('continue', 'The token from the previous page of the list, to request the next page.'),
  query('fieldSelector', 'A selector that restricts the list to objects with these field values.'),
  query('labelSelector', 'A selector that restricts the list to objects with matching labels.'),
  query(
    'limit',
    'The maximum number of objects to return. If there are more, the list has a continue token.',
    'integer',
  ),
  query(
    'resourceVersion',
    'The resource version at which the request is served; see resourceVersionMatch.',
  ),
  query('resourceVersionMatch', 'How resourceVersion is applied to a list: NotOlderThan or Exact.'),
  query(
    'sendInitialEvents',
    'If true, a watch begins with events for all existing objects, followed by a bookmark.',
    'boolean',
  ),
  query('timeoutSeconds', 'The number of seconds after which a list or watch ends.', 'integer'),
];

export const deleteParameters: readonly Schema[] = [dryRun, ...howToDelete];
export const deleteCollectionParameters: readonly Schema[] = [...deleteParameters, ...whichObjects];
export const listParameters: readonly Schema[] = [
  ...whichObjects,
  query(
    'allowWatchBookmarks',
    'If true, a watch may send BOOKMARK events, which carry only a resource version.',
    'boolean',
  ),
  query('watch', 'If true, the server streams changes instead of returning a list.', 'boolean'),
];

const container = query(
  'container',
  'The name of the container. It can be omitted if the pod has only one.',
);
const streams: readonly Schema[] = [
  container,
  query('stdin', 'Connects the standard input.', 'boolean'),
  query('stdout', 'Connects the standard output.', 'boolean'),
  query('stderr', 'Connects the standard error stream.', 'boolean'),
  query('tty', 'If true, a terminal is allocated.', 'boolean'),
];
const path = query('path', 'The URL path to request through the proxy.');

/** The parameters of streaming subresources and logs. */
export const subresourceParameters: Readonly<Record<string, readonly Schema[]>> = {
  attach: streams,
  exec: [...streams, query('command', 'The command to run, with one parameter for each argument.')],
  log: [
    container,
    query('follow', 'If true, the server keeps streaming the log as it grows.', 'boolean'),
    query(
      'insecureSkipTLSVerifyBackend',
      'If true, the serving certificate of the node is not verified.',
      'boolean',
    ),
    query('limitBytes', 'The maximum number of bytes to return.', 'integer'),
    query(
      'previous',
      'If true, the log of the previous instance of the container is returned.',
      'boolean',
    ),
    query('sinceSeconds', 'Returns only the lines from this many most recent seconds.', 'integer'),
    query('stream', 'The stream to return: All, Stdout or Stderr.'),
    query('tailLines', 'The number of lines to return from the end of the log.', 'integer'),
    query('timestamps', 'If true, each line begins with a timestamp.', 'boolean'),
  ],
  portforward: [query('ports', 'The ports to connect to.', 'integer')],
  proxy: [path],
};
