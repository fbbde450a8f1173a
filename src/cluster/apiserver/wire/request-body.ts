// Reads request bodies off the wire, with a limit.
import type { Readable } from 'node:stream';
import { badRequest, statusError } from '../../../core/api/meta/status-error.ts';

/** Largest request body in bytes (API-111). */
const BODY_BYTES_MAX = 3 * 1024 * 1024;

function tooLarge() {
  const message = `Request entity too large: limit is ${BODY_BYTES_MAX}`;
  return statusError('RequestEntityTooLarge', message);
}

/**
 * Reads the whole body; undefined if there is none. Throws 400 if the client disconnects. Throws
 * 413 over the size limit, and discards the rest of the body so that the client can read the error.
 */
export function readBody(request: Readable, lengthHeader?: string): Promise<Buffer | undefined> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    let bytes = 0;
    const settle = () => {
      request.off('data', take).off('end', end).off('close', brokenOff).off('error', brokenOff);
    };
    const refuse = () => {
      settle();
      request.on('error', () => {}).resume();
      reject(tooLarge());
    };
    const take = (chunk: Buffer) => {
      bytes += chunk.length;
      if (bytes > BODY_BYTES_MAX) refuse();
      else chunks.push(chunk);
    };
    const end = () => {
      settle();
      if (bytes === 0) resolve(undefined);
      else resolve(chunks.length === 1 ? chunks[0] : Buffer.concat(chunks));
    };
    const brokenOff = () => {
      settle();
      request.on('error', () => {});
      reject(badRequest('the request body was cut short'));
    };
    if (Number(lengthHeader ?? 0) > BODY_BYTES_MAX) return refuse();
    request.on('data', take).on('end', end).on('close', brokenOff).on('error', brokenOff);
  });
}
