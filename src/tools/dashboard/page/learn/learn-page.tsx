// The lesson as a guided tour. The learner predicts a result, and then watches the experiment run
// beside a picture of the cluster.
import { signal } from '@preact/signals';
import { useEffect, useRef } from 'preact/hooks';
import type { ExperimentView, Finding, LessonView, TranscriptLine } from '../../protocol.ts';
import { subscribeToTopic, useTopic } from '../connection.ts';
import { linkTo, currentRoute } from '../navigation.ts';
import { CommandLine, Failure, StatusBadge } from '../parts/marks.tsx';
import { LiveCluster } from './live-cluster.tsx';

interface Attempt {
  readonly guess: number;
  readonly lines: readonly TranscriptLine[];
  readonly findings?: readonly Finding[];
  readonly error?: string;
}

/** The learner's attempts by experiment ID. They persist across navigation. */
const attempts = signal<Readonly<Record<string, Attempt>>>({});

function run(id: string, guess: number): void {
  let attempt: Attempt = { guess, lines: [] };
  const change = (part: Partial<Attempt>) => {
    attempt = { ...attempt, ...part };
    attempts.value = { ...attempts.value, [id]: attempt };
  };
  change({});
  subscribeToTopic(
    'experiment',
    { id },
    {
      data: (news) => change('line' in news ? { lines: [...attempt.lines, news.line] } : news),
      end: (error) => error !== undefined && change({ error }),
    },
  );
}

export function LearnPage() {
  const { data: lesson, error } = useTopic('lesson', {});
  if (!lesson) return <Failure error={error} />;
  const { experiments, titles } = lesson;
  // `#/learn/3` is the beginning of a step, `#/learn/names-stay` an experiment.
  const word = currentRoute.value[1] ?? '1';
  const at = experiments.findIndex(({ id, step }) => id === word || `${step}` === word);
  const experiment = experiments[at];
  return (
    <>
      <nav class="tabs" aria-label="Steps">
        {titles.map((title, index) => (
          <a
            key={title}
            href={linkTo('learn', `${index + 1}`)}
            aria-current={experiment?.step === index + 1 ? 'step' : undefined}
          >
            {index + 1}. {title}
          </a>
        ))}
      </nav>
      <div class="two even">
        <div class="stack wide-gaps lesson">
          {experiment ? (
            <Experiment
              key={experiment.id}
              {...{ experiment, lesson }}
              next={experiments[at + 1]?.id ?? 'end'}
            />
          ) : (
            <Farewell lesson={lesson} />
          )}
        </div>
        <div class="stack wide-gaps beside">
          {at === 0 && <p class="card">{lesson.welcome}</p>}
          <LiveCluster />
          {experiment && (
            <Transcript attempt={attempts.value[experiment.id]} entrance={lesson.entrance} />
          )}
        </div>
      </div>
    </>
  );
}

function Experiment(props: { experiment: ExperimentView; lesson: LessonView; next: string }) {
  const { experiment, lesson, next } = props;
  const { id, step, words, manifests, intro, question, choices } = experiment;
  const attempt = attempts.value[id];
  const heading = useRef<HTMLHeadingElement>(null);
  useEffect(() => {
    heading.current?.focus({ preventScroll: true });
    scrollTo(0, 0);
    // Prepare the experiment while the learner reads. Errors are ignored, because they occur again
    // when the experiment runs.
    if (!attempt) subscribeToTopic('prepare', { id }, { data() {} });
  }, []);
  return (
    <>
      <h1 ref={heading} tabIndex={-1}>
        {lesson.titles[step - 1]}{' '}
        <small>
          step {step} of {lesson.titles.length}
        </small>
      </h1>
      <Words words={words} />
      {manifests.map(({ name, text }) => (
        <details key={name}>
          <summary>The manifest {name}</summary>
          <pre class="card output" tabIndex={0}>
            {text}
          </pre>
        </details>
      ))}
      <p>{intro}</p>
      <section class="card stack" aria-label="Your guess">
        <h2>{question}</h2>
        {choices.map((choice, index) => (
          <button
            key={choice}
            class="choice"
            aria-pressed={attempt?.guess === index}
            onClick={() => attempt ?? run(id, index)}
            data-stop
          >
            {choice}
          </button>
        ))}
      </section>
      <div role="status">{attempt && <Outcome {...{ experiment, attempt, next }} />}</div>
      <Words words={experiment.laterWords} />
    </>
  );
}

function Words({ words }: Pick<ExperimentView, 'words'>) {
  if (words.length === 0) return null;
  return (
    <dl class="words">
      {words.flatMap(({ word, meaning }) => [
        <dt key={word}>{word}</dt>,
        <dd key={meaning}>{meaning}</dd>,
      ])}
    </dl>
  );
}

const MISTAKES = { belief: 'A common misconception', habit: 'A common mistake' };

function Outcome(props: { experiment: ExperimentView; attempt: Attempt; next: string }) {
  const { id, choices, answer, mistake, moral } = props.experiment;
  const { guess, findings, error } = props.attempt;
  const card = useRef<HTMLDivElement>(null);
  useEffect(() => {
    card.current?.scrollIntoView({ block: 'nearest' });
  }, [findings]);
  if (!findings && error === undefined) return <p class="soft">The experiment is running…</p>;
  return (
    <div ref={card} class={`verdict ${guess === answer ? 'ok' : 'wait'}`}>
      <Failure error={error} />
      {findings && (
        <p class="says">
          <b>{guess === answer ? 'Right.' : 'Not quite.'}</b> The answer: {choices[answer]}
        </p>
      )}
      {findings?.map(({ claim, holds }) => (
        <p key={claim}>
          <StatusBadge tone={holds ? 'ok' : 'bad'}>{holds ? 'seen' : 'not observed'}</StatusBadge>{' '}
          {claim}
        </p>
      ))}
      {findings && mistake && (
        <p>
          <b>{MISTAKES[mistake.kind]}:</b> {mistake.text}.
        </p>
      )}
      {findings && <p>{moral}</p>}
      <p class="buttons">
        <button onClick={() => run(id, guess)}>Run it again</button>
        <a class="button main" href={linkTo('learn', props.next)} data-stop>
          Next
        </a>
      </p>
    </div>
  );
}

function Transcript({ attempt, entrance }: { attempt: Attempt | undefined; entrance: string }) {
  const box = useRef<HTMLDivElement>(null);
  useEffect(() => {
    box.current?.scrollTo({ top: box.current.scrollHeight });
  }, [attempt?.lines]);
  if (!attempt) return null;
  return (
    <section class="card stack" aria-label="Transcript">
      <h2>Commands and events</h2>
      <div
        ref={box}
        class="transcript"
        role="log"
        aria-label="Commands"
        aria-live="off"
        tabIndex={0}
      >
        {attempt.lines.map(({ type, text }, at) => (
          <div key={at} class={`is-${type}`}>
            {text}
          </div>
        ))}
      </div>
      <details>
        <summary>Try these commands yourself</summary>
        <p class="soft">Run this in a terminal first. You need kubectl.</p>
        <CommandLine text={entrance} />
      </details>
    </section>
  );
}

function Farewell({ lesson }: { lesson: LessonView }) {
  const guessed = lesson.experiments.filter(({ id }) => attempts.value[id]);
  const right = guessed.filter(({ id, answer }) => attempts.value[id]?.guess === answer);
  return (
    <>
      <h1>Summary</h1>
      <p>{lesson.farewell}</p>
      {guessed.length > 0 && (
        <p>
          You guessed {right.length} of {guessed.length} right.
        </p>
      )}
      <p>
        You can <a href={linkTo('')}>explore this cluster</a>. It is deleted when you press Ctrl-C
        in the terminal.
      </p>
    </>
  );
}
