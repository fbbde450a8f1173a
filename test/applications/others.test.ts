// The rows of the table that run every night.
import { OTHERS } from './applications.ts';
import { describeTable } from './table.ts';

describeTable(OTHERS);
