/** The lab creates a stack in an instant. On AWS it takes minutes, and CloudWatch evaluates each alarm as soon as it exists. */
import { asRecord, record } from '../gateway/parameters.ts';
import { createResolver, type Template } from './intrinsics.ts';

/**
 * An alarm that treats missing data as breaching stays quiet only if it waits for a schedule, which starts the metric, and has
 * a warm-up period for the first data points.
 *
 * @returns the logical ids of the alarms that would fire while the stack is created
 */
export const earlyAlarms = (template: Template): readonly string[] => {
  const { resources } = createResolver(template, {});
  const schedules = resources.filter(({ type }) => type === 'AWS::Scheduler::Schedule');
  return resources
    .filter(({ properties }) => properties['TreatMissingData'] === 'breaching')
    .filter(({ id, properties }) => {
      const needed = [asRecord(template.Resources?.[id])['DependsOn']].flat();
      const warmsUp = 'WarmUpPeriodDurationInMinutes' in record(properties, 'WarmUpConfiguration');
      return !(warmsUp && schedules.some((each) => needed.includes(each.id)));
    })
    .map(({ id }) => id);
};
