// The lesson as a guided tour. The learner predicts a result, and then watches the experiment run
// beside a picture of the cluster. Only a button changes the cluster, never the opening of a page.
import type { ComponentChildren } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import type { AttemptsView, ExperimentView, LessonView } from '../../protocol.ts';
import { subscribeToTopic, useTopic } from '../connection.ts';
import { linkTo, currentRoute } from '../navigation.ts';
import { sortedOverview } from '../overview/rows.ts';
import { Failure } from '../parts/marks.tsx';
import { LiveCluster } from './live-cluster.tsx';
import { isUnderWay, Outcome } from './outcome.tsx';
import { Stage } from './stage.tsx';

const SUMMARY = 'end';

interface LessonState {
  readonly lesson: LessonView;
  readonly attempts: AttemptsView;
}

export function LearnPage() {
  const { data: lesson, error } = useTopic('lesson', {});
  const { data: attempts } = useTopic('attempts', {});
  if (!lesson || !attempts) return <Failure error={error} />;
  const { experiments, titles } = lesson;
  // `#/learn/3` is the beginning of a step, `#/learn/names-stay` an experiment.
  const word = currentRoute.value[1] || '1';
  const at = experiments.findIndex(({ id, step }) => id === word || `${step}` === word);
  const experiment = experiments[at];
  const tab = (to: string, label: string) => (
    <a
      key={to}
      href={linkTo('learn', to)}
      aria-current={`${experiment?.step ?? word}` === to ? 'step' : undefined}
    >
      {label}
    </a>
  );
  return (
    <>
      <nav class="tabs" aria-label="Steps">
        {titles.map((title, index) => tab(`${index + 1}`, `${index + 1}. ${title}`))}
        {tab(SUMMARY, 'Summary')}
      </nav>
      {at === 0 && <p class="welcome">{lesson.welcome}</p>}
      {experiment ? (
        <Experiment
          key={experiment.id}
          {...{ experiment, lesson, attempts }}
          next={experiments[at + 1]?.id ?? SUMMARY}
        />
      ) : word === SUMMARY ? (
        <Summary {...{ lesson, attempts }} />
      ) : (
        <div class="stack lesson">
          <Heading>The lesson has no such page</Heading>
          <p>Choose one of the steps above.</p>
        </div>
      )}
    </>
  );
}

function Heading({ children }: { children: ComponentChildren }) {
  const heading = useRef<HTMLHeadingElement>(null);
  useEffect(() => {
    heading.current?.focus({ preventScroll: true });
    scrollTo(0, 0);
  }, []);
  return (
    <h1 ref={heading} tabIndex={-1}>
      {children}
    </h1>
  );
}

function Experiment(props: LessonState & { experiment: ExperimentView; next: string }) {
  const { experiment, lesson, attempts, next } = props;
  const { id, step, words, manifests, intro, question, choices } = experiment;
  const attempt = attempts.byId[id];
  const [error, setError] = useState<string>();
  const send = (request: { id: string; guess: number } | { cancel: true }) =>
    void subscribeToTopic('experiment', request, { data() {}, end: setError });
  const cancels = isUnderWay(attempts.byId[attempts.latest ?? '']);
  return (
    <div class="lesson-grid">
      <div class="stack wide-gaps lesson">
        <Heading>
          {lesson.titles[step - 1]}{' '}
          <small>
            step {step} of {lesson.titles.length}
          </small>
        </Heading>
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
          {/* On the first page, the welcome says so. */}
          {!attempt && step > 1 && (
            <p class="soft note">
              Your guess {cancels && 'cancels the experiment that is still running, and '}resets the
              cluster. That undoes your own changes, and deletes your files there.
            </p>
          )}
          {choices.map((choice, guess) => (
            <button
              key={choice}
              class="choice"
              aria-pressed={attempt?.guess === guess}
              aria-disabled={attempt !== undefined && attempt.guess !== guess}
              onClick={() => attempt ?? send({ id, guess })}
              data-stop
            >
              {choice}
            </button>
          ))}
        </section>
        <Failure error={error} />
      </div>
      <Stage
        {...{ attempt, isLatest: attempts.latest === id, entrance: lesson.entrance }}
        runAgain={() => attempt && send({ id, guess: attempt.guess })}
        cancel={() => send({ cancel: true })}
      />
      <div class="stack wide-gaps lesson">
        <div role="status">{attempt && <Outcome {...{ experiment, attempt, next }} />}</div>
        <Words words={experiment.laterWords} />
      </div>
    </div>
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

function Summary({ lesson, attempts: { byId } }: LessonState) {
  const judged = lesson.experiments.filter(({ id }) => byId[id]?.isJudged);
  const right = judged.filter(({ id, answer }) => byId[id]?.guess === answer);
  const open = Object.keys(byId).length - judged.length;
  return (
    <div class="lesson-grid">
      <div class="stack wide-gaps lesson">
        <Heading>Summary</Heading>
        <p>{lesson.farewell}</p>
        {judged.length > 0 && (
          <p>
            You guessed {right.length} of {judged.length} right.
          </p>
        )}
        {open > 0 && <p>Guesses that do not count, because their result was not seen: {open}.</p>}
        {sortedOverview.value.rows.length > 0 ? (
          <p>
            You can <a href={linkTo('')}>explore this cluster</a>.
          </p>
        ) : (
          <p>
            The lesson's namespace is empty now. To have something to explore, run{' '}
            <a href={linkTo('learn', 'names-stay')}>the experiment that creates db</a>, or{' '}
            <a href={linkTo('plan')}>apply a manifest of your own</a>.
          </p>
        )}
        <p>The cluster is deleted when you press Ctrl-C in the terminal.</p>
      </div>
      <div class="stack beside">
        <LiveCluster />
      </div>
    </div>
  );
}
