// Repeats the opening of a stream once if the server refuses its credentials, as the transport does
// for requests. A credential plugin that states no expiry is asked again only in this way.
import { StatusError } from '../../api/meta/status-error.ts';
import { systemClock } from '../../base/clock.ts';
import type { HttpConnection } from './http-transport.ts';
import { isRefusedWith } from './upgrade-refused.ts';

const isUnauthorized = (error: unknown) =>
  error instanceof StatusError ? error.code === 401 : isRefusedWith(error, 401);

export async function renewingIfRefused<T>(
  { refused }: HttpConnection,
  open: () => Promise<T>,
): Promise<T> {
  const startMs = systemClock.now();
  try {
    return await open();
  } catch (error) {
    if (!isUnauthorized(error) || !refused?.(startMs)) throw error;
    return await open();
  }
}
