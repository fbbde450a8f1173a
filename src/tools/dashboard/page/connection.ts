// The WebSocket to the dashboard's backend. When it is lost it is reopened, and open views resume.
import { signal } from '@preact/signals';
import { useEffect, useMemo, useState } from 'preact/hooks';
import type { PageMessage, ProcessMessage, TopicName, Topics } from '../protocol.ts';
import { runAfterDelay } from './browser/browser-clock.ts';
import { chosenContext } from './navigation.ts';

type Params<Name extends TopicName> = Topics[Name]['params'];
type Data<Name extends TopicName> = Topics[Name]['data'];

interface Listener<Of> {
  data(data: Of): void;
  end?(error: string | undefined): void;
}

export interface Subscription<Input> {
  input(input: Input): void;
  close(): void;
}

/** Topics with side effects, which must not be repeated after a reconnect. */
const NOT_REPEATED: readonly TopicName[] = ['run', 'shell', 'experiment'];
const RETRY_MS = 1000;
const LOST = 'The connection to Ordinal is lost.';

export const isConnected = signal(true);
/** The dashboard's process has said that it ends. Another one would not admit this page. */
export const hasStopped = signal(false);

const topics = new Map<number, { name: TopicName; params: unknown; listener: Listener<unknown> }>();
let lastId = 0;
let socket = connect();

function connect(): WebSocket {
  const url = new URL('socket', location.href);
  if (chosenContext !== null) url.searchParams.set('context', chosenContext);
  const next = new WebSocket(url.href.replace(/^http/, 'ws'));
  next.onopen = () => {
    isConnected.value = true;
    for (const [id, { name, params }] of topics) send({ id, open: name, params });
  };
  next.onmessage = ({ data }: MessageEvent<string>) => {
    const message = JSON.parse(data) as ProcessMessage;
    if ('isStopping' in message) hasStopped.value = true;
    else if ('end' in message) end(message.id, message.error);
    else topics.get(message.id)?.listener.data(message.data);
  };
  next.onclose = () => {
    isConnected.value = false;
    for (const [id, { name }] of topics) if (NOT_REPEATED.includes(name)) end(id, LOST);
    if (!hasStopped.value) runAfterDelay(RETRY_MS, () => (socket = connect()));
  };
  return next;
}

function send(message: PageMessage): void {
  if (socket.readyState === WebSocket.OPEN) socket.send(JSON.stringify(message));
}

function end(id: number, error: string | undefined): void {
  const topic = topics.get(id);
  topics.delete(id);
  topic?.listener.end?.(error);
}

export function subscribeToTopic<Name extends TopicName>(
  name: Name,
  params: Params<Name>,
  listener: Listener<Data<Name>>,
): Subscription<Topics[Name]['input']> {
  const id = ++lastId;
  topics.set(id, { name, params, listener });
  if (!isConnected.peek() && NOT_REPEATED.includes(name)) end(id, LOST);
  else send({ id, open: name, params });
  return {
    input: (input) => send({ id, input }),
    close: () => {
      if (topics.delete(id)) send({ id, close: true });
    },
  };
}

/** Like `useTopic`, for a topic without parameters that takes input. */
export function useTopicWithInput<Name extends 'forwards' | 'jobs'>(name: Name) {
  const [data, setData] = useState<Data<Name>>();
  const topic = useMemo(() => subscribeToTopic(name, {}, { data: setData }), [name]);
  useEffect(() => () => topic.close(), [topic]);
  return { data, input: (input: Topics[Name]['input']) => topic.input(input) };
}

export interface TopicState<Of> {
  readonly data: Of | undefined;
  readonly error: string | undefined;
  /** The data is for earlier parameters. It is shown until new data arrives, but not acted on. */
  readonly isStale: boolean;
}

/** Subscribes to a topic while the component is mounted. Does nothing without `params`. */
export function useTopic<Name extends TopicName>(
  name: Name,
  params: Params<Name> | undefined,
): TopicState<Data<Name>> {
  const key = JSON.stringify(params);
  const [last, setLast] = useState<{ key?: string; data?: Data<Name>; error?: string }>({});
  useEffect(() => {
    if (params === undefined) return setLast({});
    const topic = subscribeToTopic(name, params, {
      data: (data) => setLast({ key, data }),
      end: (error) => error !== undefined && setLast({ key, error }),
    });
    return () => topic.close();
  }, [name, key]);
  return { data: last.data, error: last.error, isStale: last.key !== key };
}
