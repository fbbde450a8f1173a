// Writes the entries of the options file that accept what a report has found.
import { isAudited } from '../plan/acceptance.ts';
import {
  REASON_PLACEHOLDER,
  type LintReport,
  type WrittenApplication,
  type WrittenFinding,
} from './report.ts';

const KEYS = ['rule', 'application', 'from', 'namespace', 'object', 'severity', 'reason'] as const;

type Entry = Partial<Record<(typeof KEYS)[number], string | undefined>>;

/**
 * Whether the text needs no quotes in YAML. Anything else might be read as a number, a boolean or
 * markup.
 */
const isPlain = (text: string) =>
  /^[a-z][\w./-]*$/i.test(text) && !/^(y|n|yes|no|on|off|true|false|null)$/i.test(text);

/**
 * Quotes a text. Control and invisible characters are escaped, because a terminal would alter or
 * interpret them, so they could not be copied.
 */
const quoted = (text: string) =>
  JSON.stringify(text).replaceAll(
    /[\u007f-\u009f\u200b-\u200f\u2028-\u202e\u2066-\u2069\ufeff]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );

/** `{ rule: pvc-deleted, object: pvc/cache, reason: WHY }`. */
export function acceptEntryText(entry: Entry): string {
  const members = KEYS.flatMap((key) => {
    const value = entry[key];
    return value === undefined ? [] : `${key}: ${isPlain(value) ? value : quoted(value)}`;
  });
  return `{ ${members.join(', ')} }`;
}

/** Adds to each open finding, and each application that was not examined, its narrowest entry. */
export function withAcceptEntries(report: LintReport, optionsFile: string): LintReport {
  const ofFinding = (finding: WrittenFinding): WrittenFinding => {
    const { rule, application, from, namespace, object } = finding;
    // An object with generateName has no name.
    const named = /^[^/]+\/[^/]+$/.test(object) ? object : undefined;
    // If `audit` applies the rule too, the entry gets no severity, because `audit` may report the
    // same risk as an error.
    const severity = finding.severity === 'warning' && !isAudited(rule) ? 'warning' : undefined;
    const entry = { rule, application, from, namespace, object: named, severity };
    return { ...finding, accept: acceptEntryText({ ...entry, reason: REASON_PLACEHOLDER }) };
  };
  const ofApplication = (writtenApplication: WrittenApplication): WrittenApplication => {
    if (writtenApplication.examined || writtenApplication.accepted !== undefined)
      return writtenApplication;
    const { name: application, from } = writtenApplication;
    const accept = acceptEntryText({
      rule: 'not-examined',
      application,
      from,
      reason: REASON_PLACEHOLDER,
    });
    return { ...writtenApplication, accept };
  };
  return {
    ...report,
    findings: report.findings.map(ofFinding),
    ...(report.applications && { applications: report.applications.map(ofApplication) }),
    optionsFile,
  };
}
