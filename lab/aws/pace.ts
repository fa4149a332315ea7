/**
 * How soon EC2 and Auto Scaling act and forget. AWS publishes only the one hour; the other figures were observed by its
 * users.
 */
export interface Pace {
  /** From an instance leaving until its replacement is launched: hjacobs/kube-aws-autoscaler issue 7. */
  readonly launchMs: number;
  /** From a new desired capacity until a group acts on it, from the same source. */
  readonly resizeMs: number;
  /** From the end of an instance in EC2 until its group notices: "about two minutes", reproio/ecs_deploy pull request 55. */
  readonly noticeMs: number;
  /** From the end of an instance until its tags are gone: "after a short while", EC2 User Guide, "Terminate your instance". */
  readonly tagsMs: number;
  /** From the end of an instance until EC2 has forgotten it: "approximately one hour", TerminateInstances. */
  readonly forgetMs: number;
}

export const AWS_PACE: Pace = {
  launchMs: 12_000,
  resizeMs: 15_000,
  noticeMs: 120_000,
  tagsMs: 60_000,
  forgetMs: 3_600_000,
};
