using ActorCluster.Client;
using ActorCluster.Client.Administration;
using ActorCluster.Client.Wire;
using ActorCluster.Server.Client;
using ActorCluster.Settings;

namespace ActorCluster.Server.Nodes;

/// <summary>
/// Has a cluster take a member for a new one: it is removed, and added again as a learner that gets back the vote it had. What an earlier
/// attempt has done is not repeated.
/// </summary>
internal static class MemberRepair
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan AnswersWithin = TimeSpan.FromSeconds(3);

    /// <summary>Asks the others until it is done. What cannot be begun just now is asked again for a while.</summary>
    /// <param name="settings">The member's.</param>
    /// <param name="others">Client addresses of other members.</param>
    /// <param name="credentials">With authentication on, of a user with the role root.</param>
    /// <returns>Why nothing was changed, if its node runs; and whether it is a learner that is not to vote.</returns>
    /// <exception cref="ActorClusterException">They refuse, or cannot be reached.</exception>
    public static async Task<(string? Refusal, bool StaysLearner)> AdmitAgainAsync(
        NodeSettings settings, IReadOnlyList<string> others, Credentials credentials, CancellationToken cancellation)
    {
        using var patience = new CancellationTokenSource(Patience);
        ulong? gone = null;
        var staysLearner = false;
        using var client = ClusterCalls.Probing(others, credentials);
        var members = new MembersClient(client);
        while (true)
        {
            try
            {
                var member = (await members.ListAsync(cancellation)).FirstOrDefault(member => member.Name == settings.Name.Name);
                if (gone is null && member is not null && await IsRunningAsync(client, settings, member, cancellation))
                    return ($"{settings.Name} runs, with data that is not in {settings.DataDirectory}: it answers at {settings.Self.Client}. Nothing was changed", false);
                if (member is null)
                {
                    await members.AddAsync(settings.Name.Name, AddressesOf(settings.Self), staysLearner, cancellation);
                    return (null, staysLearner);
                }

                // Another one than that which was removed: it was added, and only the answer was lost.
                if (gone is { } before && member.Id != before) return (null, staysLearner);
                (gone, staysLearner) = (member.Id, member is { IsLearner: true, IsToVote: false });
                await members.RemoveAsync($"{member.Id:x}", cancellation);
            }
            catch (ActorClusterException e) when (
                e.Code is ErrorCodes.Unavailable or ErrorCodes.OutcomeUnknown or ErrorCodes.NotFound && !patience.IsCancellationRequested)
            {
                // Not found: an earlier attempt, whose answer was lost, has removed it meanwhile.
                await Task.Delay(Pause, cancellation);
            }
        }
    }

    private static MemberEndpoints AddressesOf(MemberSettings self) => new($"{self.Remoting}", $"{self.Client}", $"{self.Http}");

    /// <summary>Whether that member answers where its settings have it: then the folder that was taken is not what it runs with.</summary>
    private static async Task<bool> IsRunningAsync(
        ClusterCalls cluster, NodeSettings settings, ClusterMember member, CancellationToken cancellation)
    {
        // There is no status if the address is free, silent, or that of another program.
        var node = cluster.OnceAt(settings.Self.Client.ToString()).WithTimeout(AnswersWithin);
        var status = await node.TryAsync(calls => new MembersClient(calls).NodeStatusAsync(cancellation));
        return status?.Header.MemberId == member.Id;
    }
}
