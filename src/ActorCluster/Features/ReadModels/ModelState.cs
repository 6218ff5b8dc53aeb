using ActorCluster.ReadModels.Controls;
using ActorCluster.ReadModels.Stores;
using ActorCluster.Settings;

namespace ActorCluster.ReadModels;

/// <summary>One read model at this node.</summary>
internal sealed class ModelState(IReadModel model)
{
    public IReadModel Model => model;

    public Declaration Declaration { get; } = Declaration.Of(model);

    public LaneState Live { get; } = new();

    public LaneState Next { get; } = new();

    /// <summary>As the live lane read it last.</summary>
    public ModelControl? Control { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>For keys and sagas: the position that the tables needed at the live lane's last look.</summary>
    public long Head { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>When a query first found the tables to be of an earlier declaration; 0 before that.</summary>
    public long OutdatedSince { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>Empty for keys and sagas: a prefix is not for every user's eyes.</summary>
    public string Topic => model.Source.Kind == SourceKind.Topic ? model.Source.Name : "";

    public bool IsRebuilding => Control is { } control && Live.Record is { } live && control.Identity != live.Identity;

    /// <summary>Another node's declaration is the wanted one.</summary>
    public bool IsSuperseded => Control is { } control && control.Declaration.Hash != Declaration.Hash;

    /// <summary>Without one that a swap or an operator has just overtaken.</summary>
    public ProjectionProblem? Problem => Live.Problem is { } problem && problem.IsAt(Live.Record) ? problem : RebuildProblem;

    public string Word => Control is { IsPaused: true } ? "paused"
        : IsRebuilding && RebuildProblem is null ? "rebuilding"
        : Problem is not null ? "failed"
        : Live.Record is null ? "starting"
        : Live.IsProjecting ? "running"
        : "standby";

    public ProjectionProblem? RebuildProblem => Next.Problem is { } problem && problem.Control == Control ? problem : null;
}

/// <summary>One lane of a read model. Its actor writes this, and any thread may read it or wake the actor.</summary>
internal sealed class LaneState
{
    private int _isWoken;
    private int _isLookWanted;

    public ModelRecord? Record { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    public ProjectionProblem? Problem { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>This node writes the tables, and has found them to be of its cluster's history.</summary>
    public bool IsProjecting { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>While keys or sagas are compared, which moves no position: how many of them are taken.</summary>
    public Client.RebuildProgress? Compared { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    public Action? Step { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>The source may have changed. However often it is called, one message waits for the actor.</summary>
    public void Wake()
    {
        if (IsProjecting)
        {
            Schedule();
        }
    }

    /// <summary>The record or the control may have changed.</summary>
    public void Look()
    {
        Volatile.Write(ref _isLookWanted, 1);
        Schedule();
    }

    /// <returns>Whether a look is wanted.</returns>
    public bool BeginStep()
    {
        Interlocked.Exchange(ref _isWoken, 0);
        return Interlocked.Exchange(ref _isLookWanted, 0) == 1;
    }

    private void Schedule()
    {
        if (Interlocked.Exchange(ref _isWoken, 1) == 0)
        {
            Step?.Invoke();
        }
    }
}

/// <summary>Why a lane stands still.</summary>
/// <param name="Text">In words.</param>
/// <param name="ChangeId">The change that it cannot take, or all of a transaction; null if no change is the cause.</param>
/// <param name="Record">Where its tables were.</param>
/// <param name="Control">What was wanted then.</param>
internal sealed record ProjectionProblem(string Text, string? ChangeId, ModelRecord? Record, ModelControl? Control)
{
    /// <summary>A change or the class has failed, not the database: it does not help a query to wait.</summary>
    public bool IsLasting { get; init; } = ChangeId is not null;

    public bool IsAt(ModelRecord? now) => (Record?.Identity, Record?.At.Position) == (now?.Identity, now?.At.Position);
}
