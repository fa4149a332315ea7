import { SINGLES } from './grid.ts';
import { pin } from './pin.ts';

pin('singles', SINGLES);
