namespace ActorCluster.Client.Values.Serialization;

/// <summary>A member of a record that takes no part in the record's equality.</summary>
internal readonly record struct Attached<T>(T? Value)
    where T : class
{
    public bool Equals(Attached<T> other) => true;

    public override int GetHashCode() => 0;
}
