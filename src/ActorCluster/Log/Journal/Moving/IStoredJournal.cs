namespace ActorCluster.Journal.Moving;

/// <summary>A node's journal while no plugin uses it. Applications' own persistence IDs are left out, and stay where they are.</summary>
internal interface IStoredJournal : IDisposable
{
    /// <summary>Names the journal in messages.</summary>
    string Place { get; }

    /// <summary>The persistence IDs that have events.</summary>
    IReadOnlyList<string> Ids();

    /// <exception cref="System.Runtime.Serialization.SerializationException">An event is lost.</exception>
    IEnumerable<EventRow> Read(string persistenceId);

    /// <summary>Stores all of an ID's events, or none if the process is killed.</summary>
    void Write(string persistenceId, IEnumerable<EventRow> rows);

    /// <summary>Deletes IDs in this order. If the process is killed, each keeps all of its events or none.</summary>
    void Delete(IReadOnlyList<string> persistenceIds);
}
