import { FOUND } from './found.ts';
import { pin } from './pin.ts';

pin('found', FOUND);
