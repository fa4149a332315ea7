import { PAIRS } from './combinations.ts';
import { pin } from './pin.ts';

pin('pairs', PAIRS);
