using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace ActorCluster.ReadModels.Projecting;

/// <summary>
/// Keeps the code of applications from what would break the promise that each event counts once: a commit of its own, and writes to the
/// tables that hold the positions. SQLite asks it when a statement is prepared.
/// </summary>
internal sealed class ProjectionGuard
{
    /// <summary>The name under which a rebuild reads the live file.</summary>
    public const string LiveSchema = "live";

    private Stage _stage;
    private List<string> _dropped = [];

    private enum Stage
    {
        /// <summary>The node's own statements.</summary>
        Open,
        Creates,
        Applies,
    }

    /// <summary>Has SQLite ask it for each statement of a connection.</summary>
    public void Watch(SqliteConnection connection)
    {
        raw.sqlite3_set_authorizer(connection.Handle!, (strdelegate_authorizer?)null, null);
        raw.sqlite3_set_authorizer(connection.Handle!, Authorize, null);
    }

    /// <summary>Has an application's class make its tables.</summary>
    /// <returns>The tables and views that it has dropped.</returns>
    public IReadOnlyList<string> Create(Action work)
    {
        _dropped = [];
        Run(Stage.Creates, work);
        return _dropped;
    }

    /// <summary>Has an application's class write into its tables.</summary>
    public void Apply(Action work) => Run(Stage.Applies, work);

    private void Run(Stage stage, Action work)
    {
        _stage = stage;
        try
        {
            work();
        }
        finally
        {
            _stage = Stage.Open;
        }
    }

    private int Authorize(object data, int action, utf8z a, utf8z b, utf8z database, utf8z trigger)
    {
        // In a rebuild, DROP … IF EXISTS finds what the class has made in the live file. The swap drops that.
        if (_stage == Stage.Creates && database.utf8_to_string() == LiveSchema && action
            is raw.SQLITE_DROP_TABLE or raw.SQLITE_DROP_VIEW or raw.SQLITE_DROP_VTABLE or raw.SQLITE_DROP_INDEX or raw.SQLITE_DROP_TRIGGER)
        {
            return raw.SQLITE_IGNORE;
        }

        if (_stage == Stage.Creates && action is raw.SQLITE_DROP_TABLE or raw.SQLITE_DROP_VIEW or raw.SQLITE_DROP_VTABLE)
        {
            _dropped.Add(a.utf8_to_string());
        }

        var isAllowed = _stage == Stage.Open || action switch
        {
            raw.SQLITE_TRANSACTION or raw.SQLITE_ATTACH or raw.SQLITE_DETACH => false,
            raw.SQLITE_CREATE_TABLE or raw.SQLITE_CREATE_VIEW or raw.SQLITE_CREATE_VTABLE
                or raw.SQLITE_DROP_TABLE or raw.SQLITE_DROP_VIEW or raw.SQLITE_DROP_VTABLE => _stage == Stage.Creates && !IsOwn(a),
            raw.SQLITE_INSERT or raw.SQLITE_UPDATE or raw.SQLITE_DELETE => !IsOwn(a),
            _ => true,
        };
        return isAllowed ? raw.SQLITE_OK : raw.SQLITE_DENY;
    }

    /// <summary>Whether a table is the database's own.</summary>
    private static bool IsOwn(utf8z table) => table.utf8_to_string()?.StartsWith('_') ?? false;
}
