using System.Text.Json;
using ActorCluster.Core.Events;
using Akka.Event;

namespace ActorCluster.Events;

/// <summary>Replaces the options of a topic or group, and warns of those that are reset because the caller left them out.</summary>
internal static class OptionResets
{
    private const string Remedy =
        "to keep other options, use UpdateAsync or UpdateGroupAsync, PATCH, or 'actorcluster topic update' or 'group update'";

    /// <param name="calls">The node's calls.</param>
    /// <param name="change">A <see cref="ConfigureTopic"/> or <see cref="ConfigureGroup"/>.</param>
    /// <param name="given">The options that the caller has named; null: those that differ from the defaults.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public static async Task<(bool IsNew, List<string> Warnings)> ReplaceOptionsAsync(
        this GroupCalls calls, TopicChange change, ChangedOptions given, CancellationToken cancellationToken)
    {
        var query = new StoredOptionsQuery(change.Topic, (change as GroupChange)?.Group ?? "");
        Task<StoredOptions> ReadAsync() => calls.AskAsync<StoredOptions>(query, Consistency.Linearizable, cancellationToken);
        var stored = calls.Check(change) is null ? await GroupCalls.ReadBeforeChangeAsync(ReadAsync) : null;
        var isNew = (await calls.ChangeAsync(change, cancellationToken)).IsNew;
        List<string> warnings = (change, stored) switch
        {
            (ConfigureTopic topic, { Topic: var before }) => Describe(before, topic.Options, given),

            // A group without options has none to lose, although it may now store the node's hold time.
            (ConfigureGroup group, { Group: { } before }) when before != new GroupOptions() => Describe(before, group.Options, given),
            _ => [],
        };
        var subject = change is GroupChange { Group: var name } ? $"Group '{name}' of topic '{change.Topic}'" : $"Topic '{change.Topic}'";
        warnings.ForEach(warning => calls.Log.Warning("{0}: {1}", subject, warning));
        return (isNew, warnings);
    }

    /// <summary>The options that a valid JSON object of options names. A null counts as missing.</summary>
    public static ChangedOptions NamedIn(JsonElement options) => options.EnumerateObject()
        .Where(option => option.Value.ValueKind != JsonValueKind.Null)
        .Aggregate(ChangedOptions.None, (all, option) => all | Enum.Parse<ChangedOptions>(option.Name, ignoreCase: true));

    private static List<string> Describe<T>(T before, T after, ChangedOptions given)
        where T : new()
    {
        List<string> warnings = [], resets = [];
        foreach (var property in typeof(T).GetProperties())
        {
            var (option, was, now) = (Enum.Parse<ChangedOptions>(property.Name), property.GetValue(before), property.GetValue(after));
            var isGiven = given.HasFlag(option);
            if (option == ChangedOptions.IndexByKey && isGiven && !Equals(was, now) && was is true)
            {
                warnings.Add("the topic keeps its index until it is deleted");
            }

            if (isGiven || Equals(was, now) || option == ChangedOptions.IndexByKey)
            {
                continue;
            }

            if (option == ChangedOptions.Webhook)
            {
                warnings.Add("the group's web hook is removed, because the new options have none");
            }
            else
            {
                var json = JsonSerializer.Serialize(was, JsonSerializerOptions.Web);
                resets.Add($"{JsonNamingPolicy.CamelCase.ConvertName(property.Name)} (was {json})");
            }
        }

        return resets.Count == 0 ? warnings : [.. warnings, $"replacing the options has reset {string.Join(", ", resets)}; {Remedy}"];
    }
}
