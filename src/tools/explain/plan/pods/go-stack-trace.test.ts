import { expect, test } from 'vitest';
import { withoutGoStackTraces } from './go-stack-trace.ts';

test('the cause of a panic becomes the last line', () => {
  const cause = ['opening /data/main.go:1 for writing', 'panic: the log is truncated'];
  const trace = [
    'goroutine 94 [running]:',
    'example.com/raft.(*node).run(0xc0001eef60)',
    '\t/src/raft/node.go:352 +0xab2',
    'created by example.com/raft.RestartNode',
    '\t/src/raft/node.go:240',
  ];
  expect(withoutGoStackTraces([...cause, ...trace])).toEqual(cause);
});

test('other logs stay as they are', () => {
  const log = ['java.io.IOException: full', '\tat Store.write(Store.java:12)'];
  expect(withoutGoStackTraces(log)).toEqual(log);
});
