// Routes an HTTP request to its webhook, and sends the response.
import type { IncomingMessage, RequestListener } from 'node:http';
import { errorTrace } from '../../../core/base/error-trace.ts';
import { errorMessage } from '../../../core/base/errors.ts';
import type { Logger } from '../../../core/base/logger.ts';
import type { Metric, MetricSink } from '../../../core/base/metric-registry.ts';
import type { Client } from '../../../core/client/client.ts';
import type { OperatorDefinition } from '../define-operator.ts';
import {
  answerAdmission,
  answerConversion,
  type AdmissionRequest,
  type ConversionRequest,
} from './reviews.ts';
import { CONVERT_PATH, convertedKinds, pathOf } from './webhook-objects.ts';

export interface WebhookHandlerContext {
  readonly client: Client;
  readonly logger: Logger;
  readonly metrics: MetricSink;
}

type Question = AdmissionRequest & ConversionRequest & { readonly uid: string };
type Answer = (request: Question) => object | Promise<object>;

/** A ConversionReview can contain a whole page of a list. */
const BODY_BYTES_MAX = 64 * 1024 * 1024;
const REQUESTS: Metric = {
  name: 'controller_runtime_webhook_requests_total',
  type: 'counter',
  help: 'Total number of webhook requests by HTTP status code',
};

export function webhookHandler(
  operator: OperatorDefinition,
  tools: WebhookHandlerContext,
): RequestListener {
  const { client, logger, metrics } = tools;
  const answers = new Map<string, Answer>();
  answers.set(CONVERT_PATH, (request) => answerConversion(request, convertedKinds(operator)));
  for (const [index, webhook] of (operator.webhooks ?? []).entries()) {
    for (const step of ['mutate', 'validate'] as const) {
      const answer: Answer = (request) => answerAdmission(request, { webhook, step, client });
      if (webhook[step]) answers.set(pathOf(step, webhook, index), answer);
    }
  }
  const reply = async (request: IncomingMessage, path: string): Promise<[number, object]> => {
    const answer = answers.get(path);
    if (!answer) return failure(404, 'there is no such webhook');
    const review = await readReview(request);
    if (!review?.request)
      return failure(400, 'the body is not an AdmissionReview or a ConversionReview');
    try {
      const response = { ...(await answer(review.request)), uid: review.request.uid };
      return [200, { apiVersion: review.apiVersion, kind: review.kind, response }];
    } catch (error) {
      logger.error('webhook failed', {
        path,
        error: errorMessage(error),
        stack: errorTrace(error),
      });
      return failure(500, errorMessage(error));
    }
  };
  return (request, response) => {
    const path = request.url?.split('?')[0] ?? '';
    void reply(request, path).then(([code, body]) => {
      if (answers.has(path)) metrics.count(REQUESTS, { webhook: path, code: String(code) });
      response.writeHead(code, { 'content-type': 'application/json' }).end(JSON.stringify(body));
    });
  };
}

function failure(code: number, message: string): [number, object] {
  return [code, { apiVersion: 'v1', kind: 'Status', status: 'Failure', code, message }];
}

async function readReview(
  request: IncomingMessage,
): Promise<{ apiVersion?: string; kind?: string; request?: Question } | undefined> {
  const pieces: Buffer[] = [];
  let bytes = 0;
  try {
    for await (const piece of request as AsyncIterable<Buffer>) {
      if ((bytes += piece.length) > BODY_BYTES_MAX) return undefined;
      pieces.push(piece);
    }
    return JSON.parse(Buffer.concat(pieces).toString()) as object;
  } catch {
    return undefined;
  }
}
