// Records which permissions an operator has used, and which it was denied.
import { parseRequestInfo, type RequestInfo } from '../../../cluster/apiserver/request-info.ts';
import type { Right } from '../../../core/api/custom/rights.ts';
import { isForbidden } from '../../../core/api/meta/status-error.ts';
import type { Transport, TransportRequest } from '../../../core/client/transport.ts';

export class PermissionUsageRecorder {
  /** `verb group/resource/subresource`. */
  readonly #used = new Set<string>();
  /** The denied permissions, in the form in which an operator declares them. */
  readonly #missing = new Set<string>();
  #onRefusal = () => {};
  /** Resolves at the first refusal. */
  readonly refused = new Promise<void>((resolve) => (this.#onRefusal = resolve));

  get missing(): string[] {
    return [...this.#missing];
  }

  /** The permissions that no request has needed, such as `delete pods`. */
  unused(rights: readonly Right[]): string[] {
    const names = rights.flatMap(({ group, resource, verbs }) =>
      verbs
        .filter((verb) => !this.#used.has(`${verb} ${group}/${resource}`))
        .map((verb) => `${verb} ${resource}`),
    );
    return [...new Set(names)];
  }

  watching(transport: Transport): Transport {
    const noted = async <T>(request: TransportRequest, answer: Promise<T>): Promise<T> => {
      const info = parseRequestInfo({ ...request, query: new URLSearchParams(request.query) });
      if (info) this.#use(info, [info.verb]);
      try {
        return await answer;
      } catch (error) {
        // Take the denied verb from the message. That ignores Forbidden errors from quotas and
        // admission, and catches an apply that is denied as a `create`.
        const verb = isForbidden(error) && / cannot (\w+) resource /.exec(String(error))?.[1];
        if (info && verb) this.#miss(info, [verb]);
        throw error;
      }
    };
    return {
      request: (request) => noted(request, transport.request(request)),
      watch: (request, handler) => noted(request, transport.watch(request, handler)),
      close: () => transport.close(),
    };
  }

  /** For an upgraded connection, API servers require `get`, and newer ones also `create`. */
  readonly onUpgrade = (path: string, code: number): void => {
    const info = parseRequestInfo({ method: 'GET', path, query: new URLSearchParams() });
    if (info) this.#use(info, ['get', 'create']);
    if (info && code === 403) this.#miss(info, ['get', 'create']);
  };

  #use({ group, resource, subresource }: RequestInfo, verbs: readonly string[]): void {
    const whole = subresource === '' ? resource : `${resource}/${subresource}`;
    for (const verb of verbs) this.#used.add(`${verb} ${group}/${whole}`);
  }

  #miss({ resource, subresource, namespace }: RequestInfo, verbs: readonly string[]): void {
    const what = subresource === '' ? resource : `[${resource}, '${subresource}']`;
    const where = namespace === '' ? '' : ` in ${namespace}`;
    this.#missing.add(`may(${what}, ${verbs.map((verb) => `'${verb}'`).join(', ')})${where}`);
    this.#onRefusal();
  }
}
