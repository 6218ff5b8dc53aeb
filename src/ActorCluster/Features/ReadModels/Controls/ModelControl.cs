using ActorCluster.ReadModels.Projecting;
using ActorCluster.ReadModels.Sources;
using ActorCluster.ReadModels.Stores;

namespace ActorCluster.ReadModels.Controls;

/// <summary>
/// What settings and operators want of a read model. While its tables have another identity, new ones are built beside them.
/// </summary>
/// <param name="Declaration">What the tables are to be made of.</param>
/// <param name="Build">Counts the rebuilds.</param>
/// <param name="IsPaused">No change is to be taken.</param>
/// <param name="Skips">The <see cref="Change.Id"/> of each change that is to be passed over.</param>
/// <param name="Known">The hash of each declaration that was wanted once.</param>
/// <param name="Cluster">The cluster that may write the tables; 0 in a node's own file.</param>
internal sealed record ModelControl(Declaration Declaration, long Build, bool IsPaused, string Skips, string Known, long Cluster)
{
    /// <summary>Stands among the skips, which each rebuild clears and in which earlier releases ignore it.</summary>
    private const string Forced = "gaps";

    /// <summary>Stands before the ID of a change that a rebuild must still try.</summary>
    private const string LiveOnly = "live:";

    /// <summary>An operator has accepted that this build lacks what its source has lost.</summary>
    public bool IsForced => Skips.StartsWith(Forced, StringComparison.Ordinal);

    public (string Hash, long Build) Identity => (Declaration.Hash, Build);

    public static ModelControl? Find(ModelDatabase database, string name, bool locks = false) => database.Rows(
        "SELECT declaration, definition, build, paused, skips, known, cluster FROM _controls WHERE name = $0"
        + (locks && database.IsPostgres ? " FOR UPDATE" : ""), name)
        is [[string hash, string json, long build, long paused, string skips, string known, long cluster]]
        ? new ModelControl(new Declaration(hash, json), build, paused != 0, skips, known, cluster)
        : null;

    /// <summary>
    /// Makes a node's declaration the wanted one. In a shared database only a new declaration does that, so a node that restarts with
    /// its old settings during a rolling change does not turn the tables back.
    /// </summary>
    public static ModelControl Announce(ModelDatabase database, string name, Declaration own, long cluster)
    {
        if (Find(database, name) is { } present && !IsNews(present))
        {
            return present;
        }

        database.Execute("INSERT INTO _controls VALUES ($0, '', '', 0, 0, '', '', $1) ON CONFLICT DO NOTHING", name, cluster);
        return Change(database, name, control => IsNews(control) ? control.Wanting(own, Live()) : control);

        // PostgreSQL rebuilds as long as that loses nothing: its indexes decide which texts are too long.
        ModelRecord? Live() => ModelRecord.Find(database, name) is var live && database.IsPostgres ? live : live?.Reindex(database, own);

        bool IsNews(ModelControl control) => database.IsPostgres
            ? control.Cluster == cluster && !control.Knows(own)
            : control.Declaration.Hash != own.Hash;
    }

    public static ModelControl Change(ModelDatabase database, string name, Func<ModelControl, ModelControl> change)
    {
        var next = change(Find(database, name, locks: true) ?? throw new ProjectionException($"read model {name} is starting", null));
        database.Execute(
            "UPDATE _controls SET declaration = $1, definition = $2, build = $3, paused = $4, skips = $5, known = $6, cluster = $7 "
            + "WHERE name = $0",
            name, next.Declaration.Hash, next.Declaration.Json, next.Build, next.IsPaused ? 1L : 0L, next.Skips, next.Known, next.Cluster);
        return next;
    }

    /// <summary>Within a swap: holds the control as it is until the commit.</summary>
    /// <exception cref="TablesMovedException">These tables are not the wanted ones any more.</exception>
    public static void RequireWanted(ModelDatabase database, ModelRecord built)
    {
        if (Find(database, built.Name, locks: true) is not { IsPaused: false } control || control.Identity != built.Identity)
        {
            throw new TablesMovedException();
        }
    }

    /// <summary>Ends a rebuild without new tables if the live ones differ only in their indexes.</summary>
    public bool TryReindex(ModelDatabase database, string name)
    {
        if (Find(database, name, locks: true) != this || ModelRecord.Find(database, name) is not { } live
            || live.Reindex(database, Declaration).Identity == live.Identity)
        {
            return false;
        }

        Change(database, name, control => control with { Build = live.Build });
        return true;
    }

    /// <summary>Live tables of that declaration stay.</summary>
    public ModelControl Wanting(Declaration own, ModelRecord? live) =>
        live?.Declaration.Hash == own.Hash ? Rebuilding(own) with { Build = live.Build } : Rebuilding(own);

    public ModelControl Rebuilding(Declaration own, bool isForced = false) => this with
    {
        Declaration = own,
        Build = Build + 1,
        Skips = isForced ? Forced : "",
        Known = Knows(own) ? Known : $"{Known} {own.Hash}",
    };

    public ModelControl Skipping(string ids, bool isLiveOnly) =>
        this with { Skips = Skips + string.Concat(ids.Split(' ').Select(id => isLiveOnly ? $" {LiveOnly}{id}" : $" {id}")) };

    /// <summary>A text that contains the IDs of the changes that a lane passes over.</summary>
    public string SkippedIn(Lane lane) => string.Join(
        ' ', Skips.Split(' ').Where(id => id != Forced && (lane == Lane.Live || !id.StartsWith(LiveOnly, StringComparison.Ordinal))));

    private bool Knows(Declaration declaration) => Known.Contains(declaration.Hash, StringComparison.Ordinal);
}
