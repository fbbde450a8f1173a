// Draws a pod's forecast downtime as bars in its timeline lane.
import type { StepView } from '../../protocol.ts';

/** A minimum duration, so that instant steps still appear in order. */
const STEP_MS_MIN = 300;

/** The bars start at `from` percent of the lane's width. */
export function PlannedBars(props: { steps: readonly StepView[]; pod: string; from: number }) {
  const { steps, pod, from } = props;
  const startOf = ({ atMs, turn }: StepView) => atMs + STEP_MS_MIN * turn;
  const endOf = (step: StepView) => startOf(step) + (step.takesMs ?? 0) + STEP_MS_MIN;
  const totalMs = 1.15 * Math.max(...steps.map(endOf));
  const bar = (look: string, fromMs: number, toMs: number) => {
    const percent = (ms: number) => ((100 - from) * ms) / totalMs;
    const style = { left: `${from + percent(fromMs)}%`, width: `${percent(toMs - fromMs)}%` };
    return <i key={`${look} ${fromMs}`} class={`planned ${look}`} style={style} />;
  };
  return (
    <>
      {steps
        .filter((step) => step.pod === pod)
        .flatMap((step, at) => [
          at === 0 && step.does !== 'start' && bar('old', 0, startOf(step)),
          bar(step.does === 'resize' ? 'new' : 'down', startOf(step), endOf(step)),
          step.does !== 'end' && bar('new', endOf(step), totalMs),
        ])}
    </>
  );
}
