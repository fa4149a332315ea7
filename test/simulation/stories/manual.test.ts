import { MANUAL_STORIES } from './manual.ts';
import { pin } from './pin.ts';

pin('manual', MANUAL_STORIES);
