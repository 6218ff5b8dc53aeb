namespace ActorCluster.Client.Commits;

/// <summary>
/// The request IDs of one transaction. Each covers the whole commit. An update's ID counts as new only if the update has events, because
/// no stream remembers any other.
/// <code>
/// known IDs   new IDs
/// none        any       the commit is sent
/// some        none      a repeat: decisions without an ID are skipped, and nothing is applied
/// some        some      refused
/// </code>
/// </summary>
internal sealed class CommitRequests
{
    private HashSet<(OpenStream Stream, string Id)>? _new;
    private Type? _updatedWithoutId;

    /// <summary>Whether the commit itself has an ID. That counts as new here, and the cluster may know better.</summary>
    public bool HasOwnId { get; set; }

    /// <summary>Whether an update's ID is known, to this run or to the one before it.</summary>
    public bool HasKnownId { get; set; }

    public bool IsRepeat => HasKnownId && !HasNewId;

    public bool IsPartialRepeat => HasKnownId && HasNewId;

    /// <summary>Whether the code has decided on events before it met the known ID, and so has seen them applied twice.</summary>
    public bool HasDecidedTwice => IsRepeat && _updatedWithoutId is not null;

    /// <summary>An aggregate that a second copy of the commit would update again; null if there is none.</summary>
    public Type? Unprotected => HasKnownId || HasNewId ? null : _updatedWithoutId;

    private bool HasNewId => HasOwnId || _new is not null;

    /// <summary>Whether an update is not decided. That also holds for the second one of a commit with the same stream and ID.</summary>
    public async ValueTask<bool> SkipsAsync(OpenStream stream, string? id, CommitLoads loads)
    {
        if (id is null)
        {
            return HasKnownId;
        }

        if (_new?.Contains((stream, id)) == true)
        {
            return true;
        }

        var isKnown = await loads.HasRequestAsync(stream, id).ConfigureAwait(false);
        HasKnownId |= isKnown;
        return isKnown;
    }

    public void NoteEvents(OpenStream stream, string? id)
    {
        if (id is null)
        {
            _updatedWithoutId = stream.Aggregate;
        }
        else
        {
            (_new ??= []).Add((stream, id));
        }
    }
}
