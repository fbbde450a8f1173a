// Objects as the YAML that kubectl and Helm read.
import { stringify } from 'yaml';

// kubectl reads YAML 1.1, in which `yes` and `on` are booleans unless they are quoted.
const STYLE = {
  aliasDuplicateObjects: false,
  singleQuote: true,
  lineWidth: 0,
  compat: 'yaml-1.1',
} as const;

export function manifestText(...objects: readonly object[]): string {
  return objects.map((object) => stringify(object, STYLE)).join('---\n');
}
