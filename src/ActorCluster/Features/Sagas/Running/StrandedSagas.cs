namespace ActorCluster.Sagas.Running;

/// <summary>The sagas that this node, as the leader, cannot run with its definitions. Safe for use by many threads at once.</summary>
internal sealed class StrandedSagas
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, (string Problem, string Needed)> _problems = [];
    private long _term;

    public static string NameOf(string definition, int version) => $"{definition} {version}";

    /// <summary>Forgets all sagas. The term is 0 if this node does not lead.</summary>
    public void Begin(long term)
    {
        lock (_gate)
        {
            _term = term;
            _problems.Clear();
        }
    }

    /// <param name="needed">The name of a definition; from <see cref="NameOf"/> if the version matters.</param>
    public void Add(long term, string id, string problem, string needed)
    {
        lock (_gate)
        {
            if (term == _term)
            {
                _problems[id] = (problem, needed);
            }
        }
    }

    /// <summary>The saga has moved, so the leader will look at it again.</summary>
    public void Remove(string id)
    {
        lock (_gate)
        {
            _problems.Remove(id);
        }
    }

    /// <summary>The definitions that the sagas need.</summary>
    public HashSet<string> Needed()
    {
        lock (_gate)
        {
            return [.. _problems.Values.Select(each => each.Needed)];
        }
    }

    public string[] Warnings(bool withCauses)
    {
        lock (_gate)
        {
            if (_problems.Count == 0)
            {
                return [];
            }

            var (id, (problem, _)) = _problems.First();
            var example = withCauses ? PlainText.OneLine($"; saga '{id}': {problem}") : "";
            return [$"the leader lacks the definition of {_problems.Count} of the running sagas, or has a changed one{example}"];
        }
    }
}
