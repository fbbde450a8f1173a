// The row of the table that CI runs for each push.
import { NOTES } from './applications.ts';
import { describeTable } from './table.ts';

describeTable([NOTES]);
