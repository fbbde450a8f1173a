// An editor for YAML.
import { defaultKeymap, history, historyKeymap } from '@codemirror/commands';
import { yaml } from '@codemirror/lang-yaml';
import { HighlightStyle, syntaxHighlighting } from '@codemirror/language';
import { EditorState } from '@codemirror/state';
import { EditorView, keymap, lineNumbers } from '@codemirror/view';
import { tags } from '@lezer/highlight';
import { useLayoutEffect, useRef } from 'preact/hooks';

const colours = HighlightStyle.define([
  { tag: tags.propertyName, color: 'var(--accent)' },
  { tag: tags.string, color: 'var(--ok)' },
  { tag: [tags.comment, tags.meta], color: 'var(--soft)' },
]);

/** The editor owns its text after mounting. Remount it to load another text. */
export function Editor({
  initial,
  onChange,
}: {
  initial: string;
  onChange: (text: string) => void;
}) {
  const frame = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const extensions = [
      lineNumbers(),
      history(),
      keymap.of([...defaultKeymap, ...historyKeymap]),
      yaml(),
      syntaxHighlighting(colours),
      EditorView.contentAttributes.of({ 'aria-label': 'YAML', tabindex: '0' }),
      // The page handles dropped files, which replace the whole text.
      EditorView.domEventHandlers({
        drop: ({ dataTransfer }) => (dataTransfer?.files.length ?? 0) > 0,
      }),
      EditorView.updateListener.of(({ docChanged, state }) => {
        if (docChanged) onChange(state.doc.toString());
      }),
    ];
    const view = new EditorView({ state: EditorState.create({ doc: initial, extensions }) });
    frame.current?.append(view.dom);
    return () => view.destroy();
  }, []);
  return <div ref={frame} class="editor" />;
}
