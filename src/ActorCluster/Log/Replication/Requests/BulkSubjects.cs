namespace ActorCluster.Replication.Requests;

/// <summary>
/// Decides which of a node's commands are bulk, which other commands may overtake. A large command is bulk. So is one that shares a
/// subject with a pending bulk command: a single event stays behind a large batch for its topic, while a put passes both. Thread-safe.
/// </summary>
internal sealed class BulkSubjects
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, int> _pending = [];
    private volatile bool _hasAny;

    /// <returns>The subjects of a bulk command, for <see cref="Leave"/>; null for any other command.</returns>
    public string[]? Enter(IAdmittedCommand command, int size)
    {
        var isLarge = size > PayloadSlabs.SmallBytes;
        if (!isLarge && !_hasAny)
        {
            return null;
        }

        var subjects = command.FindSubjects();
        lock (_gate)
        {
            if (!isLarge && !Array.Exists(subjects, _pending.ContainsKey))
            {
                return null;
            }

            foreach (var subject in subjects)
            {
                _pending[subject] = _pending.GetValueOrDefault(subject) + 1;
                _hasAny = true;
            }

            return subjects;
        }
    }

    public void Leave(string[] subjects)
    {
        lock (_gate)
        {
            foreach (var subject in subjects)
            {
                if (--_pending[subject] == 0)
                {
                    _pending.Remove(subject);
                }
            }

            _hasAny = _pending.Count > 0;
        }
    }
}
