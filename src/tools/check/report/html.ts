// The report of `ordinal check` as one page that needs no other file and runs no script.
import {
  RUN_DESCRIPTIONS,
  type CheckedStore,
  type CheckReport,
  type Failure,
  type ScenarioResult,
} from '../plan/report.ts';
import { escapeMarkup as text } from './escape-markup.ts';
import { conclusionOf, explorationLines, nextStepLines, storeLine, summaryRows } from './text.ts';
import { timelineSvg } from './timeline-svg.ts';

const STYLE = `
:root { color-scheme: light dark; --line: #8884; --good: #2da44e; --bad: #d1242f; --wait: #d4a72c }
body { font: 15px/1.5 system-ui, sans-serif; max-width: 960px; margin: 2em auto; padding: 0 1em }
h1 { margin-bottom: 0 }
h2 { margin: 1.6em 0 .4em; font-size: 1.15em }
h2 small { font-weight: 400 }
a { color: inherit }
table { border-collapse: collapse; width: 100% }
th, td { text-align: left; padding: .2em 1em .2em 0; border-bottom: 1px solid var(--line) }
td:not(:last-child) { white-space: nowrap; }
th { font-size: .75em; opacity: .7; white-space: nowrap }
pre { background: #8881; padding: .5em .8em; margin: .3em 0 }
pre { white-space: pre-wrap; overflow-wrap: anywhere }
.passed { color: var(--good) }
.failed { color: var(--bad); font-weight: 600 }
.skipped { opacity: .7 }
.writes { color: var(--good) }
.files, .passed.only-files { color: #218bff }
.nothing, .unverified, .passed.only-nothing { color: #bc4c00; font-weight: 600 }
.failure { border-left: 3px solid var(--bad); padding-left: 1em; margin: 1em 0 }
.failure p { margin: .4em 0 }
.steps, .legend { font-size: .85em; margin: .2em 0 }
.steps span { margin-right: 1.2em; display: inline-block }
.legend svg { width: 10px; height: 10px; margin: 0 .3em 0 1em }
svg text { font-size: 11px; fill: currentColor }
.tick { opacity: .6 }
.step path { stroke: currentColor; stroke-dasharray: 2 2 }
.step circle { fill: Canvas; stroke: currentColor }
.ready { fill: var(--good) }
.not-ready { fill: var(--wait) }
.terminating { fill: #8c959f }
.leader { fill: #8250df }
.absent { fill: #8882 }
.write-acknowledged { fill: #218bff }
.write-failed { fill: #8886 }
.write-lost { fill: var(--bad) }`;

const LEGEND = {
  ready: 'ready',
  'not-ready': 'not ready',
  terminating: 'terminating',
  leader: 'leader',
  'write-acknowledged': 'acknowledged write',
  'write-failed': 'failed write',
  'write-lost': 'lost write',
};

export function htmlReport(report: CheckReport): string {
  const [headings = [], ...rows] = summaryRows(report);
  const row = ([name = '', result = '', verified = '', ...rest]: string[]) =>
    `<tr><td><a href="#${name}">${name}</a><td class="${result} only-${verified}">${result}<td class="${verified}">${verified}${rest.map((cell) => `<td>${text(cell)}`).join('')}`;
  const legend = Object.entries(LEGEND).map(
    ([kind, name]) => `<svg><rect class="${kind}" width="10" height="10"/></svg>${name}`,
  );
  const isFailed = ({ result }: ScenarioResult) => Number(result === 'failed');
  const failedFirst = report.scenarios.toSorted((left, right) => isFailed(right) - isFailed(left));
  // Beside a failure, a green line would read as if no write was lost.
  const colourOf = ({ verified }: CheckedStore) =>
    verified === 'writes' && report.scenarios.some(isFailed) ? '' : verified;
  return `<!doctype html>
<html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width">
<title>ordinal check: ${text(report.sets.join(', '))}</title>
<style>${STYLE}</style>
<h1>ordinal check</h1>
<p>${text(conclusionOf(report))}</p>
<table><tr>${headings.map((heading) => `<th>${heading}`).join('')}
${rows.map(row).join('\n')}</table>
<ul>${report.stores.map((store) => `<li class="${colourOf(store)}">${text(storeLine(store))}`).join('\n')}</ul>
${findingsHtml(report)}
${nextStepLines(report)
  .map((line) => `<p><b>${text(line)}</b></p>`)
  .join('\n')}
${report.exploration ? `<pre>${text(explorationLines(report.exploration).join('\n'))}</pre>` : ''}
${report.notes.map(noteHtml).join('\n')}
<p class="legend">Timelines: ${legend.join(' ')}</p>
${failedFirst.map(scenarioHtml).join('\n')}
</html>
`;
}

function findingsHtml({ findings = [] }: CheckReport): string {
  const items = findings.map(
    ({ severity, object, rule, message, fix }) =>
      `<li><b class="${severity === 'error' ? 'failed' : 'unverified'}">${text(severity)}</b>: ${text(`${object} [${rule}]: ${message}`)}<pre>${text(fix)}</pre>`,
  );
  return items.length === 0
    ? ''
    : `<p>The manifests alone show this (<code>ordinal lint</code>):</p>\n<ul>${items.join('\n')}</ul>`;
}

const noteHtml = (note: string) => `<p>Note: ${text(note)}</p>`;

function scenarioHtml(scenario: ScenarioResult): string {
  const { name, result, verified, timeline, failures, skipReason } = scenario;
  const steps = timeline.steps.map(
    (step, at) => `<span><b>${at + 1}</b> ${text(step.text)}</span>`,
  );
  const hasTimeline = skipReason === undefined && timeline.durationMs > 0;
  return [
    `<h2 id="${name}">${name} <span class="${result} only-${verified}">${result}</span> <small>${RUN_DESCRIPTIONS[name]}</small></h2>`,
    skipReason === undefined ? '' : `<p>${text(skipReason)}</p>`,
    hasTimeline ? `${timelineSvg(timeline)}<p class="steps">${steps.join(' ')}</p>` : '',
    ...failures.map(failureHtml),
    ...scenario.notes.map(noteHtml),
    failures.length > 0 ? `<p>To run it again:</p><pre>${text(scenario.rerun)}</pre>` : '',
  ].join('\n');
}

function failureHtml({ message, evidence, why, fix }: Failure): string {
  return `<div class="failure"><p><b>${text(message)}</b></p>
<pre>${text(evidence.join('\n'))}</pre>
${fix === '' ? '' : `<p><b>Usual fix:</b> ${text(fix)}</p>`}
<details><summary>ordinal why</summary><pre>${text(why)}</pre></details></div>`;
}
