/** A thread of the search. */
import { perform } from './play.ts';
import { serve } from './threads.ts';

await serve(perform);
