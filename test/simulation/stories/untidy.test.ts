import { pin } from './pin.ts';
import { UNTIDY_STORIES } from './untidy.ts';

pin('untidy', UNTIDY_STORIES);
