import { NAMED } from './named.ts';
import { pin } from './pin.ts';

pin('named', NAMED);
