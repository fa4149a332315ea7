import { pairsWith } from './grid.ts';
import { pin } from './pin.ts';

pin('pairs-on-one-member', pairsWith(1));
