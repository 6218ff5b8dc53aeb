using ActorCluster.Core.Raft;

namespace ActorCluster;

/// <summary>The answer to a membership change.</summary>
/// <param name="Outcome">
/// The outcome. <see cref="ChangeOutcome.NotLeader"/> means that no leader was known in time and the change did not begin.
/// <see cref="ChangeOutcome.Unknown"/> means that the change may be in progress: check the members before retrying.
/// </param>
/// <param name="Refusal">The reason if the change was refused; otherwise null.</param>
/// <param name="Text">A readable explanation if the change is not done; otherwise empty.</param>
/// <param name="Configuration">The configuration in the log of the answering member, at the time of the answer.</param>
internal sealed record MembershipAnswer(ChangeOutcome Outcome, ChangeRefusal? Refusal, string Text, Configuration Configuration);
