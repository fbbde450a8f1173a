// The HTTP endpoints of an operator: its metrics, liveness and readiness.
import { createServer } from 'node:http';
import type { MetricRegistry } from '../../core/base/metric-registry.ts';
import type { Runnable } from '../../core/base/runnable.ts';
import { close, listen } from './listen.ts';

interface Answers {
  readonly metrics: MetricRegistry;
  /** The reasons why the operator is not ready. Empty when it is ready. */
  readonly waitsFor: () => readonly string[];
}

export function createMetricsServer(
  address: string,
  answers: Answers,
): Runnable & { url(): string | undefined } {
  let url: string | undefined;
  const server = createServer((request, response) => {
    const [code, text] = answerTo(request.url?.split('?')[0], answers);
    response.writeHead(code, { 'content-type': 'text/plain; version=0.0.4; charset=utf-8' });
    response.end(text);
  });
  return {
    url: () => url,
    async start() {
      const port = await listen(server, address, 'metrics');
      url = `http://${address.replace(/:\d+$/, '') || 'localhost'}:${port}`;
    },
    stop: () => close(server),
  };
}

function answerTo(path: string | undefined, { metrics, waitsFor }: Answers): [number, string] {
  if (path === '/metrics') return [200, metrics.render()];
  if (path === '/healthz') return [200, 'ok'];
  if (path !== '/readyz') return [404, 'not found; the paths are /metrics, /healthz and /readyz\n'];
  const missing = [...new Set(waitsFor())];
  return missing.length === 0 ? [200, 'ok'] : [503, `waiting for ${missing.join(', ')}\n`];
}
