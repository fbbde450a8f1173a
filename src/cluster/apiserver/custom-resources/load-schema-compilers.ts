// Lazily loads the regular expression engine, which only CRD schemas and CEL need.
import { provideRegexEngine } from '../../../core/api/meta/pattern.ts';

let loading: Promise<void> | undefined;

/** Resolves when schemas and expressions can be compiled; loads once. */
export function loadSchemaCompilers(): Promise<void> {
  return (loading ??= load());
}

async function load(): Promise<void> {
  provideRegexEngine(await import('re2js'));
}
