using ActorCluster.Core.Storage;

namespace ActorCluster.Core.Sagas.Rows;

/// <summary>
/// The sagas' tables. All follow from the first, so a backup holds only that one.
/// <code>
/// Content     id                        → the saga
/// ByAge       started id                → its summary
/// Open        started id                → the same, unless it is completed or compensated
/// Timers      due id                    → nothing; see SagaTimer
/// Listeners   topic type key id         → nothing
/// Listening   topic, or topic type key  → the number of listeners
/// Queued      definition key ticket id  → nothing
/// FirstQueued definition key            → ticket id
/// Ready       definition ticket id      → nothing
/// Running     definition [key]          → the number of sagas that count towards a limit
/// Statuses    status                    → the number of sagas
/// </code>
/// </summary>
internal static class SagaTables
{
    public static readonly Table Content = new(16);
    public static readonly Table ByAge = new(17);
    public static readonly Table Open = new(18);
    public static readonly Table Timers = new(19);
    public static readonly Table Listeners = new(20);
    public static readonly Table Listening = new(21);
    public static readonly Table Queued = new(22);
    public static readonly Table FirstQueued = new(23);
    public static readonly Table Ready = new(24);
    public static readonly Table Running = new(25);
    public static readonly Table Statuses = new(26);

    public static byte[] KeyOf(string id) => System.Text.Encoding.UTF8.GetBytes(id);

    public static string IdOf(ReadOnlySpan<byte> key) => System.Text.Encoding.UTF8.GetString(key);

    public static byte[] KeyOf(long number, string id) => new StoreKey().Number(number).Raw(KeyOf(id)).Span.ToArray();

    public static SagaState? FindSaga(this IStoreReader rows, string id) =>
        rows.Get(Content, KeyOf(id)) is { } row ? SagaCursor.Unpack(row) : null;

    /// <summary>All sagas of an index, the oldest first.</summary>
    public static IEnumerable<SagaSummary> Summaries(this IStoreReader rows, Table index) =>
        rows.Rows(index, [], []).Select(SagaSummary.Read);
}
