namespace ActorCluster.Client.Wire;

/// <summary>
/// Carries headers in the tags of a workflow instance and of its tasks: header <c>user</c> is tag <c>actorcluster.header.user</c>. A node
/// adds those of a workflow's commit to its events.
/// </summary>
internal static class HeaderTags
{
    private const string Prefix = "actorcluster.header.";

    /// <summary>Keeps the tags that exist.</summary>
    public static void Add(IDictionary<string, string> tags, IEnumerable<KeyValuePair<string, string>>? headers)
    {
        foreach (var (name, value) in headers ?? [])
        {
            tags.TryAdd(Prefix + name, value);
        }
    }

    /// <summary>The headers among some tags; null if there are none.</summary>
    public static Dictionary<string, string>? Read(IEnumerable<KeyValuePair<string, string>>? tags)
    {
        Dictionary<string, string>? headers = null;
        foreach (var (name, value) in tags ?? [])
        {
            if (name.StartsWith(Prefix, StringComparison.Ordinal))
            {
                (headers ??= [])[name[Prefix.Length..]] = value;
            }
        }

        return headers;
    }
}
