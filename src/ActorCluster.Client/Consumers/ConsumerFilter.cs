using System.Text.RegularExpressions;
using ActorCluster.Client.Topics;
using ActorCluster.Client.Topics.Declarations;
using ActorCluster.Client.Values.Serialization;

namespace ActorCluster.Client.Consumers;

/// <summary>
/// Declares to its group which events a consumer's code wants, so that no other version's filter keeps one from it. Nodes of earlier
/// releases cannot take that. The consumer then follows the group's filter, and reports what that drops.
/// </summary>
internal sealed class ConsumerFilter(ConsumerDefinition definition, TopicsClient? client, string member, ConsumerLog log)
{
    private const int MaxHandledTypes = 1000;

    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(5);

    private volatile bool _isDeclared;
    private volatile bool _mayHaveExpired;
    private long _generation;

    /// <summary>The filter in the code. Empty: all events. Null: the code leaves the group's settings alone.</summary>
    public TopicFilter? Own => field ??= definition.Options.Group is { } settings ? WithEnumNumbers(settings.Filter ?? new()) : null;

    /// <summary>A refusal is no failure: the group may have been deleted.</summary>
    public async Task DeclareAsync(CancellationToken cancellation)
    {
        try
        {
            var ignored = (definition.Methods as DeclaredMethods)?.IgnoredTypes.Take(MaxHandledTypes).ToArray();
            var declaration = new MemberDeclaration(member, Own, definition.Methods.HandledTypes.Take(MaxHandledTypes))
            {
                IgnoredTypes = ignored is [] ? null : ignored,
            };
            _mayHaveExpired = false;
            await (client?.DeclareAsync(definition.Topic, definition.Group, declaration, cancellation) ?? Task.CompletedTask)
                .ConfigureAwait(false);
            _isDeclared = client is not null;
        }
        catch (ActorClusterException refused)
            when (refused.Code is not (ErrorCodes.Unavailable or ErrorCodes.OutcomeUnknown or ErrorCodes.TooManyRequests))
        {
            _isDeclared = false;
            log.NotDeclared(refused.Message);
        }
    }

    /// <summary>A new generation means that the member was out of its group, perhaps for longer than a declaration is kept.</summary>
    public void Answered(long generation)
    {
        if (generation != 0 && Interlocked.Exchange(ref _generation, generation) is not 0 and var before && before != generation)
        {
            _mayHaveExpired = true;
        }
    }

    /// <summary>Declares again whenever that is needed, such as after a refusal.</summary>
    public async Task KeepDeclaredAsync(CancellationToken stop)
    {
        while (client is not null)
        {
            await Task.Delay(RetryPause, client.Calls.PollingTime, stop).ConfigureAwait(false);
            try
            {
                if (!_isDeclared || _mayHaveExpired)
                {
                    await DeclareAsync(stop).ConfigureAwait(false);
                }
            }
            catch (ActorClusterException unavailable)
            {
                _mayHaveExpired = true;
                log.NotDeclared(unavailable.Message);
            }
        }
    }

    /// <summary>How the group's stored filter keeps events from this consumer's code; null if it is not known to.</summary>
    public string? ProblemIn(GroupSummary group)
    {
        var stored = group.Options.Filter;
        if (Own is { } own)
        {
            return Describe(own) == Describe(stored) ? group.FilterProblem
                : _isDeclared ? null
                : $"the group's filter ({Describe(stored)}) has replaced the one in the code ({Describe(own)})";
        }

        return Follows(group) ? group.FilterProblem ?? DroppedBy(stored!, "the group's stored filter") : null;
    }

    /// <summary>Warns of filters that may be deliberate, or left over from earlier code.</summary>
    public void WarnAbout(GroupSummary group)
    {
        var doubt = Own is { } own ? DroppedBy(own, "the filter in the code")
            : Follows(group) ? $"its group has a filter that is not in the code ({Describe(group.Options.Filter)})"
            : null;
        if ((ProblemIn(group) ?? doubt) is { } problem)
        {
            log.FilterDrops(problem);
        }
    }

    private static string Describe(TopicFilter? filter)
    {
        string[] parts =
        [
            .. (filter?.Types ?? []).Select(type => $"type {type}"),
            .. filter?.KeyPrefix is { Length: > 0 } prefix ? [$"key prefix {prefix}"] : Array.Empty<string>(),
            .. filter?.Where ?? [],
        ];
        return parts.Length == 0 ? "none" : string.Join(", ", parts);
    }

    private static bool Fits(string type, string pattern) => Regex.IsMatch(
        type, $"^{string.Join(".*", pattern.Split('*').Select(Regex.Escape))}$", RegexOptions.Singleline | RegexOptions.NonBacktracking);

    private bool Follows(GroupSummary group) => group.Options.Filter is not null && !(_isDeclared && group.FilterIsDeclared);

    private string? DroppedBy(TopicFilter filter, string name)
    {
        var dropped = definition.Methods.HandledTypes
            .Where(type => filter.Types is { Count: > 0 } patterns && !patterns.Any(pattern => Fits(type, pattern))).ToList();
        return dropped.Count == 0 ? null : $"{name} ({Describe(filter)}) drops {string.Join(", ", dropped)}, which the handler takes";
    }

    /// <summary>The handler's own classes come first: in other events of the topic, the same name may belong to another enum.</summary>
    private TopicFilter WithEnumNumbers(TopicFilter filter)
    {
        var conditions = new EnumConditions(client?.Calls.Values ?? ValueSerializer.Default);
        filter = conditions.AddNumbers(filter, definition.Methods.Classes);
        return conditions.AddNumbers(filter, DeclaredTopic.LoadedClassesOf(definition.Topic));
    }
}
