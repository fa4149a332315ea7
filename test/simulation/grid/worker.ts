/** A thread of the grid. */
import { serve } from '../search/threads.ts';
import { playCell } from './play.ts';

await serve(playCell);
