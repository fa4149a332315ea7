/** Doctor's check that the fleet's sessions can be copied, saved and restored in time. */
import type { Fleet } from '../../config/fleet.ts';
import type { ReplicationCheck } from '../../core/model/replication-check.ts';
import { forecastCopy, volumeOf } from '../../views/copy-forecast.ts';
import { REDEPLOY } from '../fixes.ts';
import { type Check, failed, notChecked, passed } from '../report.ts';

/** Returns no check if the maps could not be listed or are empty, which the check `maps` reports. */
export const checkSessionSize = (
  { policy, sessions }: Pick<Fleet, 'policy' | 'sessions'>,
  check: ReplicationCheck,
): readonly Check[] => {
  const volume = volumeOf(check);
  if (sessions === null || !check.maps.ok || volume?.entries === 0) return [];
  if (volume === null) return [notChecked('size', 'the size of a session map is unknown')];
  const { duration, problems } = forecastCopy(volume, { ...policy, entriesPerS: sessions.entriesPerS });
  if (problems.length === 0) return [passed('size', duration)];
  const fix = `${problems.map(({ remedy }) => remedy).join('; ')}, ${REDEPLOY}`;
  return [failed('size', problems.map(({ problem }) => problem).join('; '), fix)];
};
