/**
 * The delays with which EC2 and Auto Scaling react to changes and remove terminated instances. AWS publishes only the
 * one hour of `forgetMs`. The other figures were observed by AWS users.
 */
export interface Pace {
  /** The delay between an instance leaving and the launch of its replacement (hjacobs/kube-aws-autoscaler issue 7). */
  readonly launchMs: number;
  /** The delay before a group acts on a new desired capacity (hjacobs/kube-aws-autoscaler issue 7). */
  readonly resizeMs: number;
  /**
   * The delay before a group notices that an instance is no longer running: "about two minutes" (reproio/ecs_deploy
   * pull request 55).
   */
  readonly noticeMs: number;
  /**
   * How long a terminated instance keeps its tags. They disappear "after a short while" (EC2 User Guide, "Terminate
   * your instance").
   */
  readonly tagsMs: number;
  /**
   * How long EC2 still lists a terminated instance: "approximately one hour" (EC2 API reference, TerminateInstances).
   */
  readonly forgetMs: number;
}

export const AWS_PACE: Pace = {
  launchMs: 12_000,
  resizeMs: 15_000,
  noticeMs: 120_000,
  tagsMs: 60_000,
  forgetMs: 3_600_000,
};
