using System.Runtime.ExceptionServices;
using System.Text.Json;
using ActorCluster.Core.Events;
using ActorCluster.ReadModels.Sources;
using ActorCluster.ReadModels.Stores;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace ActorCluster.ReadModels.Projecting;

/// <summary>
/// Makes tables as an application's class says. Whatever the class throws becomes a <see cref="ProjectionFailedException"/>.
/// </summary>
internal sealed class ClassProjector(ProjectionClass model) : IProjector
{
    public void Create(ModelDatabase database, Action<Action> commit) => Use(projection => commit(() =>
        Attempt(database, 0, null, () => database.Lend(mayCreate: true, tables => Watched(() => projection.CreateIn(tables))))));

    public void Project(IReadOnlyList<Change> changes, ModelDatabase database, Action<ProjectedChanges> commit) => Use(projection =>
    {
        var projected = Read(projection, changes, database);
        try
        {
            commit(projected);
        }
        catch (Exception cause) when (IsOfClass(cause, database))
        {
            // What fails as late as that, such as a foreign key, names no event.
            throw ProjectionFailedException.Among(changes, Explain(cause), cause);
        }
    });

    /// <summary>No change is to blame if the instance cannot be made or disposed. A failure of the work comes before that.</summary>
    private void Use(Action<Projection> work)
    {
        ExceptionDispatchInfo? failure = null;
        try
        {
            Watched(() => model.Use(Work));
        }
        catch (Exception cause)
        {
            failure?.Throw();
            throw new ProjectionFailedException(0, null, $"in the constructor or the disposal of its class: {Explain(cause)}", cause);
        }

        void Work(Projection projection)
        {
            model.Progress.Leave();
            try
            {
                work(projection);
            }
            catch (Exception cause)
            {
                failure = ExceptionDispatchInfo.Capture(cause);
                throw;
            }
            finally
            {
                model.Progress.Enter();
            }
        }
    }

    private void Watched(Action call)
    {
        model.Progress.Enter();
        try
        {
            call();
        }
        finally
        {
            model.Progress.Leave();
        }
    }

    private ProjectedChanges Read(Projection projection, IReadOnlyList<Change> changes, ModelDatabase database)
    {
        List<(int Index, Action<ProjectionTables> Call)> calls = [];
        List<(Change, string)> skipped = [];
        foreach (var (index, change) in changes.Index())
        {
            Attempt(database, index, change, () =>
            {
                if (change.Previous is { } previous)
                {
                    // A version that cannot be read was never applied, and was counted as skipped then.
                    Add(index, previous, retracts: true);
                }

                if (!change.IsDeletion && Add(index, change.Event, retracts: false) is { } reason)
                {
                    skipped.Add((change, reason));
                }
            });
        }

        return new ProjectedChanges(() => database.Lend(mayCreate: false, Write), skipped);

        void Write(ProjectionTables tables)
        {
            foreach (var (index, call) in calls)
            {
                Watched(() => Attempt(database, index, changes[index], () => call(tables)));
            }
        }

        string? Add(int index, Event source, bool retracts)
        {
            try
            {
                var isDeleted = retracts && changes[index] is { IsDeletion: true } or { FollowsDeletion: true };
                if (projection.Read(source, model, retracts, isDeleted) is { } call)
                {
                    calls.Add((index, call));
                }

                return null;
            }
            catch (JsonException unfit)
            {
                return ProblemOf(source, unfit);
            }
        }
    }

    /// <summary>Runs code of the application's. Without a change it makes the tables.</summary>
    private static void Attempt(ModelDatabase database, int index, Change? change, Action work)
    {
        try
        {
            work();
        }
        catch (Exception cause) when (IsOfClass(cause, database))
        {
            var what = change is null ? "it cannot make its tables: " : "";
            throw new ProjectionFailedException(index, change, $"{what}{Explain(cause)}", cause);
        }
    }

    private static bool IsOfClass(Exception cause, ModelDatabase database) =>
        cause is not (ProjectionFailedException or ProjectionException or TablesMovedException) && !database.IsOwnFailure(cause);

    private static string Explain(Exception cause) => PlainText.OneLine(cause is SqliteException { SqliteErrorCode: raw.SQLITE_AUTH }
        ? $"{cause.Message} A projection makes its tables in Create, and the node alone commits"
        : $"{cause.GetType().Name}: {cause.Message}");

    private static string ProblemOf(Event source, JsonException unfit) =>
        source is { Data.IsEmpty: true, Form.HasNullValue: true } ? unfit.Message
        : JsonText.ProblemIn(source.Data.Span, JsonText.MaxDepth) is { } problem ? $"its data is not JSON: {problem}"
        : unfit.Path is null ? unfit.Message
        : PlainText.OneLine($"{JsonText.ProblemOf(unfit)} at {unfit.Path}");
}
