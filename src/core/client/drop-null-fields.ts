// Drops the null fields from the objects of our own kinds, so that they match their types (OS-112).
import { isJsonObject } from '../api/meta/object.ts';
import { hasNullableFields, withoutNullFields } from '../api/ordinal/null-fields.ts';
import type { ResourceDefinition } from '../api/resource-definition.ts';
import type { Transport } from './transport.ts';

type Requests = Pick<Transport, 'request' | 'watch'>;

export function dropNullFields(transport: Requests, { group }: ResourceDefinition): Requests {
  if (!hasNullableFields(group)) return transport;
  return {
    async request(request) {
      const reply = await transport.request(request);
      return isJsonObject(reply) && Array.isArray(reply['items'])
        ? { ...reply, items: reply['items'].map(withoutNullFields) }
        : withoutNullFields(reply);
    },
    watch: (request, handler) =>
      transport.watch(request, {
        wait: (delayMs) => handler.wait?.(delayMs),
        event: (event) => handler.event({ ...event, object: withoutNullFields(event.object) }),
        end: (error) => handler.end(error),
      }),
  };
}
