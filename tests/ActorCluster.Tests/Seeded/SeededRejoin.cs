using ActorCluster.Rejoin;

namespace ActorCluster.Tests.Seeded;

/// <summary>
/// Asks for a node with a damaged journal to be replaced, as <see cref="AutomaticRejoin"/> does: at one member after another, whatever
/// becomes of each request. A quarter of the replies is lost.
/// </summary>
internal sealed class SeededRejoin(SeededCluster cluster)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    private readonly SeededLoop _loop = cluster.Loop;
    private ulong _lastId = 2000;

    public int Completed { get; private set; }

    public async Task RunAsync(SeededNode node)
    {
        var info = node.Info;
        var request = await AskAsync(node, new(node.Name.Name, ++_lastId, info.Remoting, info.Client, info.Http));
        await AskAsync(node, request);

        // A real node's lookup is linearizable, and this one's knows only what has been applied.
        while (cluster.Members.Agreed.Find(node.Name)?.Id != request.NewId)
        {
            await _loop.Delay(TimeSpan.FromMilliseconds(10));
        }

        cluster.Members.Rejoin(node, request.NewId);
        node.Start();
        Completed++;
    }

    private async Task<RejoinRequest> AskAsync(SeededNode node, RejoinRequest request)
    {
        while (true)
        {
            await _loop.Delay(TimeSpan.FromMilliseconds(_loop.Random.Next(10, 500)));
            if (cluster.AnyUp() is not { } member)
            {
                continue;
            }

            try
            {
                var admission = member.Running!.Replica.Services.Get<RejoinAdmission>();
                var reply = await _loop.Within(admission.AnswerAsync(request, node.Address), Patience);
                _loop.Trace.Say(member.Name.Name, $"answers {node.Name}'s request to rejoin: {reply}");
                if (reply is { Problem: null } && _loop.Random.Next(4) > 0)
                {
                    return reply;
                }
            }
            catch (ReadUnavailableException cause)
            {
                _loop.Trace.Say(member.Name.Name, $"cannot answer {node.Name}: {cause.Message}");
            }
        }
    }
}
