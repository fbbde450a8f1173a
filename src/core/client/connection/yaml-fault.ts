// Describes a YAML error without quoting the file, which may contain passwords.
import type { YAMLParseError, YAMLWarning } from 'yaml';

/**
 * Returns only the reason from a parser error, without the excerpt of the file with which its
 * message ends.
 */
export function yamlFault({ message }: YAMLParseError | YAMLWarning): string {
  return message.replace(/ at line \d+[^]*$|\s*[:"'`][^]*$/, '');
}
