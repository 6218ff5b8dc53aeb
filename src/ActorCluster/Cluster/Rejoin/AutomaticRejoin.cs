using System.Security.Cryptography;
using ActorCluster.Client;
using ActorCluster.Settings;
using Akka.Actor;
using Akka.Configuration;
using Akka.Remote;

namespace ActorCluster.Rejoin;

/// <summary>
/// Does what <c>member repair</c> does, for a node that has stopped over a damaged journal or an empty folder. It may have forgotten votes
/// and acknowledged entries, so it returns as a new member, which a majority of the others must admit.
/// </summary>
internal sealed class AutomaticRejoin(NodeSettings settings, NodeFault fault, StateDamage damage, ActorSystem terminated, Task stopping)
{
    private static readonly TimeSpan FindTimeout = TimeSpan.FromSeconds(15);

    /// <summary>A removal first copies registers and shared data.</summary>
    private static readonly TimeSpan ReplaceTimeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan ReplaceReplyTimeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    public bool IsNeeded => (IsEmpty || IsJournalDamaged)
        && settings is { Repair.IsAutomatic: true, Journal.IsFile: true } && (settings.Members.Count > 1 || settings.Join.Count > 0);

    private bool IsEmpty => fault.Failure is { AsksToJoin: true };

    /// <summary>A new journal does not help a node whose state no member can replace.</summary>
    private bool IsJournalDamaged => fault.Failure?.Kind == NodeFailureKind.Damaged && damage.Fatal is null;

    /// <summary>Returns whether the node can start again, with an empty folder, and a sentence for the operator.</summary>
    /// <param name="closeFiles">Closes the process's own files in the folder, before they are moved.</param>
    public async Task<(bool IsDone, string Text)> TryAsync(Action? closeFiles = null)
    {
        try
        {
            using var folder = OfflineDataDirectory.Take(settings);
            if (await ReplaceMemberAsync() is { } problem)
            {
                return Failed(problem);
            }

            closeFiles?.Invoke();
            var (aside, files) = (folder.PutAside(DateTimeOffset.UtcNow), IsEmpty ? "earlier files are" : "damaged data is");
            return (true, $"{settings.Name} rejoins as a new member. Its {files} in {aside}");
        }
        catch (Exception cause) when (cause is ActorClusterException or NotAdmittedException or OperationCanceledException
            or IOException or UnauthorizedAccessException or SettingsException or RemoteTransportException or AggregateException)
        {
            return Failed(cause.GetBaseException().Message);
        }
    }

    private (bool IsDone, string Text) Failed(string problem) => (false, $"{settings.Name} cannot rejoin as a new member: {problem}");

    /// <summary>Asks from an actor system at the node's own address, which has no member and joins no gossip.</summary>
    private async Task<string?> ReplaceMemberAsync()
    {
        var config = ConfigurationFactory.ParseString("akka.extensions = []").WithFallback(terminated.Settings.Config);
        var system = ActorSystem.Create(terminated.Name, terminated.Settings.Setup.And(BootstrapSetup.Create().WithConfig(config)));
        try
        {
            var (self, id) = (settings.Self, BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))) | 1);
            var request = new RejoinRequest(self.Name.Name, id, $"{self.Remoting}", $"{self.Client}", $"{self.Http}") { MayAdd = IsEmpty };
            var others = await OthersAsync(system);
            request = await AskEachAsync(system, others, request, RejoinAdmission.Question.Timeout, FindTimeout);
            return request.Problem ?? (await AskEachAsync(system, others, request, ReplaceReplyTimeout, ReplaceTimeout)).Problem;
        }
        finally
        {
            await system.Terminate();
        }
    }

    /// <summary>Returns the first reply without a problem, or else the request with the last problem.</summary>
    private async Task<RejoinRequest> AskEachAsync(
        ActorSystem system, Queue<Address> others, RejoinRequest request, TimeSpan replyTimeout, TimeSpan timeout)
    {
        var question = RejoinAdmission.Question with { Timeout = replyTimeout };
        var problem = "no other member answers";
        for (var end = Task.Delay(timeout); !end.IsCompleted && others.TryPeek(out var member); others.Enqueue(others.Dequeue()))
        {
            var asking = question.SendAsync(system, system.ActorSelection($"{member}/user/{question.Address}"), question.Encode(request));
            if (await Task.WhenAny(asking, stopping) == stopping)
            {
                return request with { Problem = "the node is stopping" };
            }

            var (reply, error) = await asking;
            if (reply is { Problem: null })
            {
                return reply;
            }

            problem = reply?.Problem ?? error ?? problem;
            await Task.Delay(Pause);
        }

        return request with { Problem = problem };
    }

    /// <summary>An added member's file may name only client addresses of the others.</summary>
    private async Task<Queue<Address>> OthersAsync(ActorSystem system)
    {
        var others = settings.Members.Where(member => member.Name != settings.Name).Select(member => member.Remoting).ToList();
        if (others.Count == 0)
        {
            using var timeout = new CancellationTokenSource(FindTimeout);
            var cluster = await new ClusterLookup(system.Log).MembersAsync(settings, timeout.Token);
            foreach (var member in cluster.Members.Members.Where(member => member.Name != settings.Name))
            {
                if (HostPort.TryParse(member.Remoting, out var remoting))
                {
                    others.Add(remoting);
                }
            }
        }

        return new(others.Select(remoting => MemberAddress.Of(settings, remoting)));
    }
}
