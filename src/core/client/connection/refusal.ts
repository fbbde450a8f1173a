// The reason that an API server gives for refusing a stream.
import type { IncomingMessage } from 'node:http';

export async function refusalOf(response: IncomingMessage): Promise<Error> {
  let text = '';
  for await (const piece of response.setEncoding('utf8')) text += piece as string;
  return new Error(messageOf(text) ?? `the server responded with status ${response.statusCode}`);
}

/** The message of a failure Status. */
function messageOf(text: string): string | undefined {
  try {
    return (JSON.parse(text) as { message?: string }).message;
  } catch {
    return undefined;
  }
}
