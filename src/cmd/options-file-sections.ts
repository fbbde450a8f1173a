// Reads the options file, and takes from it the top level and the section of one command.
import { isJsonObject, type JsonObject } from '../core/api/meta/object.ts';
import { parseYaml } from '../core/api/meta/parse-yaml.ts';
import { terminalLine } from '../core/base/terminal-text.ts';
import { readUserFile, readYamlMapping } from '../core/user-files/user-file.ts';
import { inputError } from '../tools/lint/render/application-source.ts';
import { warn } from './until-interrupted.ts';

const SECTIONS = ['lint', 'check', 'audit', 'plan'];
const FILE_MIB_MAX = 1;

export const warnAbout = (file: string, text: string) => warn(terminalLine(`${file}: ${text}`));

export function readSections(file: string, command: string): Record<'top' | 'own', JsonObject> {
  const source = { path: file, name: file, mibMax: FILE_MIB_MAX, code: 'ORD_CHECK_INPUT' } as const;
  const text = readUserFile(source);
  const content = readYamlMapping(source, text);
  for (const duplicate of parseYaml(text).duplicates) {
    warnAbout(file, `${duplicate}; only the last value is used`);
  }
  const [preamble = '', ...documents] = text.split(/^---(?=\s|$)/m);
  const hasContent = (part: string) => /^[ \t]*[^\s#%]/m.test(part);
  if (documents.slice(hasContent(preamble) ? 0 : 1).some(hasContent)) {
    warnAbout(file, 'only the first YAML document is used; remove the line ---');
  }
  const own = content[command] ?? {};
  if (!isJsonObject(own)) {
    throw inputError(`${file}: the section ${command} must be a mapping from options to values`);
  }
  const top = Object.entries(content).filter(([key]) => !SECTIONS.includes(key));
  return { top: Object.fromEntries(top), own };
}
