namespace ActorCluster.Workflows.Waits;

/// <summary>The waits of other turns that a look's request offers, as far as this worker holds their conditions.</summary>
internal sealed class OtherLooks(HeldConditions conditions, DueLook due)
{
    private readonly List<(HeldConditions.Held Held, Look Look)?> _offered =
    [
        .. due.Seen.Skip(1).Select(seen => conditions.Take(seen.Ticket) is { } held && held.Condition.IsOfSameStream(due.Wait.Condition)
            ? (held, new Look(held.Condition, seen.Version))
            : ((HeldConditions.Held, Look)?)null),
    ];

    public IEnumerable<Look> Looks => _offered.Select(each => each?.Look).OfType<Look>();

    /// <summary>Call it after their pass. A condition that is met, or has thrown, runs again in a turn of its own.</summary>
    public void Finish()
    {
        foreach (var each in _offered)
        {
            if (each is ({ } held, { IsUnmet: true }))
            {
                conditions.Put(held);
            }
        }

        due.ReportOthers(_offered.ConvertAll(each => each?.Look.IsUnmet == true));
    }
}
