import { SINGLES } from './combinations.ts';
import { pin } from './pin.ts';

pin('singles', SINGLES);
