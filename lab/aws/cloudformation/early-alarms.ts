/**
 * Finds alarms that would fire while a stack is being created on AWS, where creation takes minutes and CloudWatch
 * evaluates each alarm as soon as it exists. Deploying in the lab cannot reveal them, because the lab creates a stack
 * instantly.
 */
import { asRecord, record } from '../gateway/parameters.ts';
import { createResolver, type Template } from './intrinsics.ts';

/**
 * An alarm that treats missing data as breaching fires during stack creation unless it has both a `DependsOn` for a
 * schedule, which starts the metric, and a warm-up period that covers the wait for the first data points.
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
