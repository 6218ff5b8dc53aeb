namespace ActorCluster.Client.Values;

/// <summary>Keeps related requests in one incarnation of a space, such as a load and the commit that follows it. Thread-safe.</summary>
/// <param name="space">Null for the user's default space, whose name the client does not know.</param>
/// <param name="incarnation">Null if the first response is to tell it.</param>
internal sealed class SpaceBinding(string? space, Incarnation? incarnation = null)
{
    private Incarnation? _incarnation = incarnation;

    public string? Space => space;

    /// <summary>Stays null in the default space.</summary>
    public Incarnation? Incarnation => Volatile.Read(ref _incarnation);

    public void Learn(Incarnation reached) => Interlocked.CompareExchange(ref _incarnation, reached, null);
}
