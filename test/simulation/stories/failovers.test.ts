import { FAILOVERS } from './failovers.ts';
import { pin } from './pin.ts';

pin('failovers', FAILOVERS);
