using ActorCluster.Client.Consumers;
using ActorCluster.Client.Messages;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client.Hosting.Contracts;

/// <summary>
/// Refuses a group that a build adds to a service without a start, if it would get old events. The recorded contract tells which groups
/// are new. So neither a service's first instances nor a known group in a tenant's new space are refused.
/// </summary>
/// <param name="service">The service's name.</param>
/// <param name="history">Its earlier builds.</param>
/// <param name="build">The build that is about to start.</param>
internal sealed class NewGroups(string service, ContractHistory history, Contract build)
{
    /// <summary>A question wakes a sleeping space.</summary>
    private const int MaxQuestions = 16;

    /// <param name="consumer">One of the build's consumers.</param>
    /// <param name="topic">Its topic in one space; null if that has never had events.</param>
    /// <returns>Null if the consumer may start in that space.</returns>
    public string? RefusalOf(ConsumerDefinition consumer, TopicSummary? topic) =>
        LacksStart(consumer) && topic is { Events: > 0 } && !topic.Groups.Contains(consumer.Group)
            ? Describe(consumer, "the topic has events")
            : null;

    /// <summary>For an embedded node that cannot be asked yet, and whose refused start would leave nobody serving.</summary>
    public string? RefusalWithoutAsking(IEnumerable<ConsumerDefinition> consumers) => history.HasAccepted(build)
        ? null
        : consumers.Where(LacksStart).Select(consumer => Describe(consumer, "the topic may have events")).FirstOrDefault();

    /// <summary>Asks the cluster only about new groups without a start.</summary>
    /// <exception cref="ActorClusterException">The cluster cannot tell.</exception>
    public async Task<List<string>> FindRefusalsAsync(
        IEnumerable<ConsumerDefinition> consumers, ClusterCalls calls, CancellationToken cancellation)
    {
        List<string?> refusals = [];
        foreach (var consumer in consumers.Where(LacksStart))
        {
            var asking = consumer.Spaces is { } spaces
                ? AskTenantsAsync(consumer, spaces, calls, cancellation)
                : AskAsync(consumer, calls.InSpace(calls.OwnSpace), cancellation);
            refusals.Add(await asking.ConfigureAwait(false));
        }

        return [.. refusals.OfType<string>()];
    }

    private bool LacksStart(ConsumerDefinition consumer) => consumer.Options.From is null && history.Accepted.Length > 0
        && !history.Last.Names.Contains($"{new ServedName(ServedName.Group, consumer.Group, consumer.Topic)}");

    private async Task<string?> AskAsync(ConsumerDefinition consumer, ClusterCalls space, CancellationToken cancellation) =>
        RefusalOf(consumer, await new TopicsClient(space).GetAsync(consumer.Topic, cancellation).ConfigureAwait(false));

    private async Task<string?> AskTenantsAsync(
        ConsumerDefinition consumer, SpacePattern pattern, ClusterCalls calls, CancellationToken cancellation)
    {
        var list = await calls.InSpace(null).GetAsync($"{UsableSpaces.Path}?match={pattern}&known=", cancellation).ConfigureAwait(false);
        foreach (var some in (list.Read<UsableSpaces>().Spaces ?? []).Chunk(MaxQuestions))
        {
            var refusals = await Task.WhenAll(some.Select(space => AskTenantAsync(space.Name))).ConfigureAwait(false);
            if (Array.Find(refusals, each => each is not null) is { } refusal)
            {
                return refusal;
            }
        }

        return null;

        // Waiting for one tenant's space would keep the instance from serving the others.
        async Task<string?> AskTenantAsync(string space)
        {
            try
            {
                return await AskAsync(consumer, calls.InSpace(space), cancellation).ConfigureAwait(false);
            }
            catch (ActorClusterException failure)
            {
                return Describe(consumer, $"the topic may have events in space '{space}' ({failure.Message})");
            }
        }
    }

    private string Describe(ConsumerDefinition consumer, string finding)
    {
        var dropped = ServedName.AllIn(history.Last.Names.Except(build.Names)).Where(name => name.Topic == consumer.Topic).ToList();
        var oldNames = dropped.Count == 0 ? "" : $": {string.Join(" or ", dropped.Select(name => $"\"{name.Name}\""))}";
        return string.Join(
            Environment.NewLine,
            $"group '{consumer.Group}' of topic '{consumer.Topic}' is new to service '{service}', and {finding}. Say where it starts:",
            $"  to handle only later events, AddConsumer<{consumer.Handler.Name}>(..., options => options.From = TopicStart.Now)",
            $"  to handle all past events too, AddConsumer<{consumer.Handler.Name}>(..., options => options.From = TopicStart.First)",
            $"A renamed group can instead keep its old name, and then goes on where it was{oldNames}");
    }
}
