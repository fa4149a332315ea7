import { PAIRS } from './grid.ts';
import { pin } from './pin.ts';

pin('pairs', PAIRS);
