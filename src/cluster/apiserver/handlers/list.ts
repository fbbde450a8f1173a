// GET of a collection (API-501 … API-504, API-515 … API-518).
import { badRequest, statusError } from '../../../core/api/meta/status-error.ts';
import {
  RevisionCompactedError,
  RevisionFutureError,
  type ListResult,
  type Store,
  type StoredEntry,
} from '../../storage/store.ts';
import type { ListResponse } from '../api-request.ts';
import { storedObjectOf } from '../registry/stored-view.ts';
import {
  decodeContinue,
  encodeContinue,
  expiredContinueTokenError,
  type ContinuePosition,
} from './continue-token.ts';
import type { HandlerContext, ResourceRequest } from './handler-context.ts';
import {
  invalidResourceVersionMessage,
  parseListOptions,
  parseResourceVersion,
  tooLargeResourceVersion,
  type ListOptions,
} from './list-options.ts';
import { parseSelection, type ParsedListSelection } from './selection.ts';

/** How many entries are read at a time when a selector filters them. */
const CHUNK = 500;

export function handleList(context: HandlerContext, target: ResourceRequest): ListResponse {
  const asked = parseListOptions(target.request.query, 'list');
  const options = isUnlimited(asked, target) ? { ...asked, limit: 0 } : asked;
  const page = listPage(context, options, parseSelection(target, options));
  const last = page.entries.at(-1);
  const more = page.more && last !== undefined;
  const after = more ? last.key.slice(page.prefix.length) : '';
  return {
    kind: 'list',
    resource: target.resource,
    metadata: {
      resourceVersion: String(page.revision),
      ...(more ? { continue: encodeContinue({ revision: page.revision, after }) } : {}),
      ...(more && page.remaining !== undefined ? { remainingItemCount: page.remaining } : {}),
    },
    items: page.entries.map((entry) => storedObjectOf(entry)),
  };
}

/** `resourceVersion=0` ignores the limit, except for events, which upstream does not cache. */
function isUnlimited(options: ListOptions, { resource }: ResourceRequest): boolean {
  return options.resourceVersion === '0' && resource.resource !== 'events';
}

interface Page {
  readonly prefix: string;
  readonly entries: readonly StoredEntry[];
  readonly revision: number;
  readonly more: boolean;
  /** The number of entries after the page; known only without a selector. */
  readonly remaining: number | undefined;
}

function listPage(
  { store, pages }: HandlerContext,
  options: ListOptions,
  selection: ParsedListSelection,
): Page {
  const start = options.continue === '' ? undefined : decodeContinue(options.continue);
  if (start && !['', '0'].includes(options.resourceVersion)) {
    throw badRequest('specifying resource version is not allowed when using continue');
  }
  const revision = start ? start.revision : listRevision(store, options, selection);
  if (start?.revision !== undefined && start.revision < (pages?.oldestRevision ?? 0)) {
    throw expiredContinueTokenError(start.after);
  }
  try {
    return selection.all
      ? plainPage(store, options, { ...selection, revision, start })
      : selectedPage(store, options, { ...selection, revision, start });
  } catch (error) {
    throw start ? translated(error, start) : translated(error);
  }
}

/** The revision to list. Undefined means the newest, which also satisfies NotOlderThan. */
function listRevision(
  store: Store,
  options: ListOptions,
  { single }: ParsedListSelection,
): number | undefined {
  const { resourceVersion: text, resourceVersionMatch: match } = options;
  const asked = parseResourceVersion(text);
  if (asked === undefined) {
    throw badRequest(`invalid resource version: ${invalidResourceVersionMessage(text)}`);
  }
  if (asked > store.revision) throw tooLargeResourceVersion(asked, store.revision);
  const isPage = match === '' && options.limit > 0 && !single;
  const isExact = match === 'Exact' || (isPage && asked > 0);
  return isExact ? asked : undefined;
}

type Source = ParsedListSelection & {
  readonly revision: number | undefined;
  readonly start: ContinuePosition | undefined;
};

function readChunk(
  store: Store,
  source: Source,
  { after, limit }: { after: string | undefined; limit: number },
): ListResult {
  return store.list(source.prefix, {
    ...(source.revision === undefined ? {} : { revision: source.revision }),
    ...(after === undefined ? {} : { after }),
    ...(limit === 0 ? {} : { limit }),
  });
}

function startKey({ prefix, start }: Source): string | undefined {
  return start && prefix + start.after;
}

function plainPage(store: Store, { limit }: ListOptions, source: Source): Page {
  const { entries, revision, remaining } = readChunk(store, source, {
    after: startKey(source),
    limit,
  });
  return { prefix: source.prefix, entries, revision, more: remaining > 0, remaining };
}

function selectedPage(store: Store, { limit }: ListOptions, source: Source): Page {
  const found: StoredEntry[] = [];
  let after = startKey(source);
  for (;;) {
    const chunk = readChunk(store, source, { after, limit: limit === 0 ? 0 : CHUNK });
    const { revision } = chunk;
    for (const entry of chunk.entries) {
      // A full page gets a continue token even if no later entry matches (API-515).
      if (limit > 0 && found.length === limit) return page(true, revision);
      if (source.selects(storedObjectOf(entry).object)) found.push(entry);
    }
    after = chunk.entries.at(-1)?.key;
    if (chunk.remaining === 0 || after === undefined) return page(false, revision);
  }
  function page(more: boolean, revision: number): Page {
    return { prefix: source.prefix, entries: found, revision, more, remaining: undefined };
  }
}

function translated(error: unknown, start?: ContinuePosition): unknown {
  if (error instanceof RevisionCompactedError) {
    return start
      ? expiredContinueTokenError(start.after)
      : statusError('Expired', 'The resourceVersion for the provided list is too old.');
  }
  if (error instanceof RevisionFutureError) {
    return start
      ? expiredContinueTokenError(start.after)
      : tooLargeResourceVersion(error.currentRevision + 1, error.currentRevision);
  }
  return error;
}
