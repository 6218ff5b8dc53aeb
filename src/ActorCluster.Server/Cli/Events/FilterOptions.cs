using System.CommandLine;
using ActorCluster.Client;

namespace ActorCluster.Server.Cli;

/// <summary>The options that give a group its filter. Together they replace the whole filter.</summary>
internal sealed class FilterOptions
{
    private readonly Option<string[]> _types = new("--type") { Description = "Filter: events of this type; * is a wildcard; repeatable" };
    private readonly Option<string?> _prefix = EventOptions.Text("--key-prefix", "Filter: events whose keys begin with this");
    private readonly Option<string[]> _where = new("--where") { Description = "Filter: a condition like '$.total >= 100'; repeatable" };
    private readonly Option<bool> _none = new("--no-filter") { Description = "Remove the filter" };

    public FilterOptions(Command command) => Array.ForEach<Option>([_types, _prefix, _where, _none], command.Add);

    /// <summary>Null if none of the options is given.</summary>
    public TopicFilter? Read(ParseResult parsed)
    {
        var (types, where) = (parsed.GetValue(_types), parsed.GetValue(_where));
        var filter = new TopicFilter { Types = types, KeyPrefix = parsed.GetValue(_prefix), Where = where };
        var isGiven = filter is { Types.Count: > 0 } or { KeyPrefix: not null } or { Where.Count: > 0 };
        return isGiven && parsed.GetValue(_none)
            ? throw new FormatException("--no-filter cannot be combined with --type, --key-prefix or --where")
            : isGiven || parsed.GetValue(_none) ? filter : null;
    }
}
