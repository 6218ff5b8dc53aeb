using ActorCluster.Core.Spaces;
using ActorCluster.Peers;

namespace ActorCluster.AppTables;

/// <summary>Keeps the boards of all nodes alike. A node that misses a report gets the next one.</summary>
/// <param name="board">This node's board.</param>
/// <param name="peers">The members of the default space, which are all nodes.</param>
internal sealed class BoardSharing(TableBoard board, IPeerCalls peers)
{
    public static readonly Question<Change, object> Question = new("actorcluster-tables", TimeSpan.FromSeconds(1));

    public TableBoard Board => board;

    /// <summary>Whether a warning about a table's service says why the table fails or is silent.</summary>
    public Func<KnownTable, bool> HasOtherWarning { get; set; } = _ => false;

    /// <summary>Whether an instance of a service still reports.</summary>
    public Func<string, bool> IsRunning { get; set; } = _ => true;

    public Task AddAsync(ReportedTable table) => ShareAsync(new(table, IsForgotten: false));

    public Task ForgetAsync(KnownTable table) => ShareAsync(new(new(table.Space, table.Topic, table.Id, table.Report), IsForgotten: true));

    /// <returns>No response.</returns>
    public object? Apply(Change change)
    {
        if (change.IsForgotten)
        {
            board.Forget(change.Table.Space, change.Table.Id);
        }
        else
        {
            board.Add(change.Table);
        }

        return null;
    }

    public async Task SweepAsync(IReplica ofDefault, CancellationToken cancellation)
    {
        if (board.All.Count > 0)
        {
            var plan = (SpacePlan)(await ofDefault.ReadAsync(new SpacePlanQuery(), Consistency.Local, cancellation)).Result!;
            var groups = plan.Spaces.Select(space => space.Layout.Group).Append(TableSpace.Default.Group).ToHashSet();
            board.Sweep(space => groups.Contains(space.Group));
            board.DropIdleOfGone(IsRunning);
        }
    }

    private Task ShareAsync(Change change)
    {
        Apply(change);
        return peers.AskOthersAsync(Question, change);
    }

    internal sealed record Change(ReportedTable Table, bool IsForgotten);
}
