// The front door to the program of an operator; its command line is loaded when it is called.
import type { OperatorDefinition } from '../../operator/define-operator.ts';

/**
 * All that the main file of an operator does: the commands `run`, `manifests`, `chart` and `image`.
 * Ends the process.
 */
export async function runOperator(operator: OperatorDefinition): Promise<never> {
  const { operatorProgram } = await import('./operator-program.ts');
  return await operatorProgram(operator);
}
