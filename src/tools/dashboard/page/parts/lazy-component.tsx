// A component whose code is fetched when it is first shown.
import type { ComponentType } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { Failure } from './marks.tsx';

export function lazyComponent<Props extends object>(load: () => Promise<ComponentType<Props>>) {
  return function Loaded(props: Props) {
    const [{ Component, error }, set] = useState<{
      Component?: ComponentType<Props>;
      error?: string;
    }>({});
    useEffect(() => {
      load().then(
        (loaded) => set({ Component: loaded }),
        () => set({ error: 'This part of the dashboard could not be loaded. Reload the page.' }),
      );
    }, []);
    return Component ? <Component {...props} /> : <Failure error={error} />;
  };
}
