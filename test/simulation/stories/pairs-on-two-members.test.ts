import { pairsWith } from './grid.ts';
import { pin } from './pin.ts';

pin('pairs-on-two-members', pairsWith(2));
