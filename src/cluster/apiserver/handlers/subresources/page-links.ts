// Prefixes the absolute links of proxied HTML pages with the proxy's path, as upstream (API-708).
import { Transform } from 'node:stream';

/** The maximum length of an HTML tag that is rewritten. A longer tag is passed on unchanged. */
const TAG_LENGTH_MAX = 64 * 1024;
const TAG = /<[a-z][^<>]*>/gi;
const LINK = new RegExp(
  '(\\s(?:href|src|action|formaction|poster|data|background|cite|codebase|classid|icon|longdesc' +
    '|manifest|profile|usemap)=["\']?)(/(?!/)[^\\s"\'>]*)',
  'gi',
);

/** A stream that inserts `prefix` before the paths that an HTML page's tags link to. */
export function prefixLinks(prefix: string): Transform {
  const isBehind = (path: string) => path === prefix || path.startsWith(`${prefix}/`);
  const rewrite = (text: string) =>
    text.replace(TAG, (tag) =>
      tag.replace(LINK, (link, before: string, path: string) =>
        isBehind(path) ? link : before + prefix + path,
      ),
    );
  // Latin-1 preserves the bytes of any ASCII-compatible encoding.
  const bytes = (text: string) => Buffer.from(rewrite(text), 'latin1');
  let rest = '';
  return new Transform({
    transform(chunk: Buffer, _encoding, callback) {
      const text = rest + chunk.toString('latin1');
      const open = text.lastIndexOf('<');
      const isCut = open > text.lastIndexOf('>') && text.length - open < TAG_LENGTH_MAX;
      const end = isCut ? open : text.length;
      rest = text.slice(end);
      callback(null, bytes(text.slice(0, end)));
    },
    flush(callback) {
      callback(null, bytes(rest));
    },
  });
}
