/** The running instances and their roles, as the timeline names them. */
import type { Player } from '../../report/story.ts';
import type { Stage } from './stage.ts';

export const playersOf = ({ truth, region }: Stage): readonly Player[] => {
  const [master] = truth.cluster();
  return region.instances
    .all()
    .filter(({ state }) => state === 'running')
    .map(({ id, zone, address }) => {
      const role = address === master ? 'master' : 'member';
      return { instanceId: id, zone, address, role };
    });
};
