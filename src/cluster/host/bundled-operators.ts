// Loads the operators of operators/. Like users' operators, they are built against the built
// package. They form a separate bundle, which is loaded only when one is needed.
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import type { CustomResourceDefinition } from '../../core/api/generated/types.ts';
import { OPERATOR_NAMES } from '../../core/api/ordinal/operator-names.ts';
import type { Logger } from '../../core/base/logger.ts';
import type { HttpConnection } from '../../core/client/connection/http-transport.ts';
import type { EmbeddedOperator } from '../embedded/operators.ts';

const FOLDER = import.meta.url.endsWith('.ts') ? '../../../dist/' : './';
const pathOf = (file: string) => fileURLToPath(new URL(FOLDER + file, import.meta.url));

/**
 * Loads the exports of operators/index.ts. The caller specifies the type of the exports that it
 * uses.
 */
export function loadOperators<Part>(): Part {
  return createRequire(import.meta.url)(pathOf('operators.cjs')) as Part;
}

interface Starter {
  createInServer(
    name: string,
    connection: HttpConnection,
    logger: Logger,
  ): ReturnType<EmbeddedOperator['create']>;
}

/** The bundled operators that are among the enabled controllers. */
export function enabledBundledOperators(controllers: ReadonlySet<string>): EmbeddedOperator[] {
  return OPERATOR_NAMES.filter((name) => controllers.has(name)).map((name): EmbeddedOperator => {
    let definition: CustomResourceDefinition | undefined;
    return {
      name,
      get definition() {
        const path = pathOf(`${name}-definition.json`);
        return (definition ??= JSON.parse(readFileSync(path, 'utf8')) as CustomResourceDefinition);
      },
      create: (connection, logger) =>
        loadOperators<Starter>().createInServer(name, connection, logger),
    };
  });
}
