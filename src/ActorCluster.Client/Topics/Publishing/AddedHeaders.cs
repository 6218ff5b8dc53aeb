using ActorCluster.Client.Wire;
using ActorCluster.Client.Wire.Commits;

namespace ActorCluster.Client.Topics.Publishing;

/// <summary>The headers that one call adds to its events. An event keeps a header that it has already.</summary>
/// <param name="all">The names and values.</param>
/// <param name="passOn">The names that a started workflow gets too.</param>
internal sealed class AddedHeaders(Dictionary<string, string> all, string[] passOn)
{
    public IReadOnlyDictionary<string, string> All => all;

    public Dictionary<string, string> PassedOn => all.Where(header => passOn.Contains(header.Key)).ToDictionary();

    public NewEvent AddTo(NewEvent added) => added with { Headers = Beside(added.Headers) };

    public void AddTo(CommitRequest commit)
    {
        foreach (var each in commit.Publish.SelectMany(batch => batch.Events))
        {
            foreach (var (name, value) in all.Where(header => each.Headers.All(own => own.Name != header.Key)))
            {
                each.Headers.Add(new Wire.Topics.Header { Name = EventWire.Checked(name), Value = EventWire.Checked(value) });
            }
        }

        foreach (var start in commit.StartWorkflows)
        {
            HeaderTags.Add(start.Tags, PassedOn);
        }
    }

    /// <summary>These headers together with an event's own.</summary>
    public Dictionary<string, string> Beside(IEnumerable<KeyValuePair<string, string>>? own)
    {
        var headers = new Dictionary<string, string>(all);
        foreach (var (name, value) in (own ?? []).Where(header => header.Value is not null))
        {
            headers[name] = value;
        }

        return headers;
    }
}
