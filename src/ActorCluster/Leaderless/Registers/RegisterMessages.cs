using ActorCluster.Core;
using ActorCluster.Core.Paxos;
using ActorCluster.Replication.Peers;
using Akka.Actor;

namespace ActorCluster.Registers;

/// <summary>What <see cref="RegisterSerializer"/> writes.</summary>
internal interface IRegisterWire;

/// <summary>All that one node has to say to another about registers at a time.</summary>
/// <param name="ClusterId">The sender's cluster.</param>
/// <param name="From">The sender.</param>
/// <param name="To">
/// The member that it is meant for: its name and its address may have come to belong to another one. Of id 0: any of that name.
/// </param>
/// <param name="Messages">In order.</param>
internal sealed record RegisterEnvelope(ulong ClusterId, Voter From, Voter To, IReadOnlyList<PaxosMessage> Messages) : IRegisterWire
{
    /// <summary>Divides messages among envelopes by the size of their values.</summary>
    public static IEnumerable<List<PaxosMessage>> PartsOf(List<PaxosMessage> messages)
    {
        var (first, bytes) = (0, 0L);
        for (var i = 0; i < messages.Count; i++)
        {
            var size = StateIn(messages[i])?.Data?.Length ?? 0;
            if (bytes > 0 && bytes + size > Outbox.MaxEnvelopeBytes)
            {
                yield return messages[first..i];
                (first, bytes) = (i, 0);
            }

            bytes += size;
        }

        yield return first == 0 ? messages : messages[first..];
    }

    private static RegisterState? StateIn(PaxosMessage message) => message switch
    {
        Accept accept => accept.State,
        Promise promise => promise.Last?.State,
        StateRead read => read.Last?.State,
        _ => null,
    };
}

/// <summary>What the acceptor writes at once.</summary>
internal sealed record RegisterEvents(IReadOnlyList<PaxosEvent> Events) : IRegisterWire;

/// <summary>For this node's acceptor.</summary>
/// <param name="From">The proposer's node.</param>
/// <param name="Messages">In order.</param>
internal sealed record AcceptorWork(Voter From, IReadOnlyList<AcceptorMessage> Messages) : INoSerializationVerificationNeeded;

/// <summary>For this node's acceptor: the connection to a node broke.</summary>
internal sealed record ProposerLost(NodeId Name) : INoSerializationVerificationNeeded;

/// <summary>For this node's acceptor, from itself: some proposer has waited for a tick.</summary>
internal sealed record WaitDue : INoSerializationVerificationNeeded;

/// <summary>From this node's acceptor; what it says is on disk.</summary>
/// <param name="To">The proposer's node.</param>
/// <param name="Messages">In order.</param>
/// <param name="HighestRound">The highest round that the acceptor has heard of.</param>
internal sealed record AcceptorReplies(Voter To, IReadOnlyList<ProposerMessage> Messages, long HighestRound)
    : INoSerializationVerificationNeeded;

/// <summary>What the actors of one node say to the proposer's.</summary>
internal abstract record RegisterNews : INoSerializationVerificationNeeded
{
    private RegisterNews()
    {
    }

    /// <summary>A client of this node asks for something.</summary>
    public sealed record Requested(RegisterOperation Operation) : RegisterNews;

    /// <summary>The members may have changed, or the leader.</summary>
    public sealed record MembersChanged : RegisterNews;

    /// <summary>This node's acceptor has found deletions in its journal that are not forgotten yet.</summary>
    public sealed record DeletionsFound(IReadOnlyList<string> Keys) : RegisterNews;

    /// <summary>Have every register accepted under the present configuration, and say whether that was done in time.</summary>
    public sealed record Move(TaskCompletionSource<bool> Moved) : RegisterNews;

    /// <summary>Asks this node's acceptor for its registers, as a backup's records.</summary>
    public sealed record Export : RegisterNews;

    /// <summary>Asks a voter for a page of names. The sender gets that page, or the voter's era if the request has another.</summary>
    public sealed record Listing(Voter Voter, ListKeys Request) : RegisterNews;

    /// <summary>The time for this is over.</summary>
    public sealed record MoveLate(TaskCompletionSource<bool> Moved) : RegisterNews;

    /// <summary>All messages that waited are taken: send what came of them.</summary>
    public sealed record Flush : RegisterNews;

    /// <summary>Time has passed.</summary>
    public sealed record WakeUp : RegisterNews;
}
