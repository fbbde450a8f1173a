// Answers one query from the cluster's zone, or forwards it. Follows the CNAME of an ExternalName
// Service, because the pods' stub resolvers do not.
import { decode, encode, type Answer, type Packet } from 'dns-packet';
import { monotonicMs, type Clock, type Timer } from '../../../core/base/clock.ts';
import {
  answerBytesMax,
  answerFromZone,
  emptyResponse,
  errorResponse,
  readQuery,
  type Query,
} from './answer.ts';
import { encodeAnswer } from './encode-answer.ts';
import type { Forwarder, Transport } from './forwarder.ts';
import type { Zone } from './zone.ts';

export interface ResolveOptions {
  readonly zone: Zone;
  /** Resolves when the zone has all names. Queries wait until then. */
  readonly filled?: Promise<void>;
  /** Absent: names that are not ours are refused. */
  readonly forwarder: Forwarder | undefined;
  readonly clock: Clock;
}

/** A longer CNAME chain is treated as a loop. */
const ALIASES_MAX = 8;
/**
 * How long to wait for an AAAA response. Some resolvers ignore AAAA queries while answering others,
 * and programs wait for both answers although pods have no IPv6.
 */
const IPV6_TIMEOUT_MS = 1000;
const FLAG_RECURSION_DESIRED = 1 << 8;
const RCODE_MASK = 15;

export interface Question {
  readonly message: Buffer;
  readonly transport: Transport;
}

/** Always resolves with an encoded response, even after an error. */
export async function resolveQuery(
  options: ResolveOptions,
  query: Query,
  question: Question,
): Promise<Buffer> {
  let answer: Packet | Buffer;
  try {
    if (options.filled) await options.filled;
    answer = await resolve(options, query, question);
    if (Buffer.isBuffer(answer)) return answer;
    return encodeAnswer(answer, answerBytesMax(query, question.transport));
  } catch {
    return encode(errorResponse(query, 'SERVFAIL')); // an upstream response was malformed
  }
}

/** Returns a locally built packet, or the raw response of a host resolver. */
async function resolve(
  options: ResolveOptions,
  query: Query,
  { message, transport }: Question,
): Promise<Packet | Buffer> {
  const own = answerFromZone(options.zone, query);
  if (own) return await followed(options, query, { packet: own, transport });
  if (!options.forwarder) return errorResponse(query, 'REFUSED');
  const answer = options.forwarder.forward(message, transport);
  const known = query.type === 'AAAA' ? await unlessIgnored(options, answer) : await answer;
  if (known === 'ignored') return emptyResponse(query);
  return known ?? errorResponse(query, 'SERVFAIL');
}

/**
 * Waits for an AAAA response, but gives up if the resolvers are answering other queries meanwhile.
 * That includes answers from shortly before this AAAA query arrived, and later ones, because only
 * the next resolver may answer the matching A query.
 */
async function unlessIgnored(
  { clock, forwarder }: ResolveOptions,
  answer: Promise<Buffer | undefined>,
): Promise<Buffer | 'ignored' | undefined> {
  const sinceMs = monotonicMs(clock) - IPV6_TIMEOUT_MS;
  for (;;) {
    let timer: Timer | undefined;
    const patience = new Promise<'late'>((done) => {
      timer = clock.schedule(IPV6_TIMEOUT_MS, () => done('late'));
    });
    const first = await Promise.race([answer, patience]);
    timer?.cancel();
    if (first !== 'late') return first;
    if (forwarder && forwarder.answeredMs >= sinceMs) return 'ignored';
  }
}

async function followed(
  options: ResolveOptions,
  query: Query,
  { packet, transport }: { packet: Packet; transport: Transport },
): Promise<Packet> {
  const answers = [...(packet.answers ?? [])];
  for (let count = 0; count < ALIASES_MAX; count++) {
    const last = answers.at(-1);
    if (last?.type !== 'CNAME' || query.type === 'CNAME') break;
    const next = await askFor(options, { query, name: last.data, transport });
    const rcode = (next.flags ?? 0) & RCODE_MASK;
    if (rcode !== 0) return { ...packet, answers, flags: (packet.flags ?? 0) | rcode };
    if (!next.answers?.length) break;
    answers.push(...next.answers);
    if (next.answers.some(({ type }) => type === query.type)) break;
  }
  return { ...packet, answers };
}

async function askFor(
  options: ResolveOptions,
  { query, name, transport }: { query: Query; name: string; transport: Transport },
): Promise<{ flags?: number | undefined; answers?: Answer[] | undefined }> {
  const type = query.packet.questions?.[0]?.type ?? 'A';
  const id = query.packet.id ?? 0;
  const message = encode({
    type: 'query',
    id,
    flags: FLAG_RECURSION_DESIRED,
    questions: [{ name, type }],
  });
  const next = readQuery(message);
  if (!next) return {};
  const own = answerFromZone(options.zone, next);
  if (own) return own;
  const answer = await resolve(options, next, { message, transport });
  return Buffer.isBuffer(answer) ? decode(answer) : answer;
}
