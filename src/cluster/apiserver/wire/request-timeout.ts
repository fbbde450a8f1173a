// How long an ordinary request may take (API-113): a minute, or less if the request says so.
import { parseGoDuration } from '../../../core/api/meta/go-duration.ts';
import { goQuote } from '../../../core/api/meta/go-quote.ts';
import { badRequest } from '../../../core/api/meta/status-error.ts';

/** Time for ordinary requests in milliseconds. */
const REQUEST_MS_MAX = 60_000;

/**
 * The request's time limit in milliseconds, from its `timeout` parameter, such as `1m30s`. Throws
 * 400.
 */
export function requestTimeoutMs(query: URLSearchParams): number {
  const text = query.get('timeout');
  if (text === null || text === '') return REQUEST_MS_MAX;
  const wanted = parseDuration(text);
  return wanted > 0 && wanted < REQUEST_MS_MAX ? wanted : REQUEST_MS_MAX;
}

function refusal(why: string) {
  return badRequest(`invalid timeout specified in the request URL - time: ${why}`);
}

/** A duration as Go writes it, in milliseconds. Throws 400. */
function parseDuration(text: string): number {
  const nanoseconds = parseGoDuration(text);
  if (typeof nanoseconds === 'string') throw refusal(nanoseconds);
  if (BigInt.asIntN(64, nanoseconds) !== nanoseconds)
    throw refusal(`invalid duration ${goQuote(text)}`);
  return Number(nanoseconds) / 1e6;
}
