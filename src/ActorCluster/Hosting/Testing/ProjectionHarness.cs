using System.Text.Json;
using ActorCluster.Client;
using ActorCluster.Client.Testing;
using ActorCluster.Client.Topics.Streams;
using ActorCluster.Client.Values.Serialization;
using ActorCluster.ReadModels;
using ActorCluster.ReadModels.Projecting;
using ActorCluster.ReadModels.Stores;
using Offset = ActorCluster.Core.Events.Offset;
using StoredEvent = ActorCluster.Core.Events.Event;

namespace ActorCluster.Testing;

/// <summary>Runs a projection without a node, on a temporary SQLite database and by a node's rules.</summary>
/// <example>
/// <code>
/// using var sales = new ProjectionHarness(new Sales());
/// sales.Apply(new Order("lamp", 42));
/// Assert.Equal(42, sales.Query("SELECT total FROM sales").As&lt;int&gt;().Single());
/// </code>
/// </example>
public sealed class ProjectionHarness : IDisposable
{
    private readonly Dictionary<string, StoredEvent> _versions = [];
    private readonly Projection _projection;
    private readonly JsonSerializerOptions? _json;
    private readonly ProjectionClass _model;
    private readonly string _file;
    private readonly SqliteDatabase _database;
    private Offset _last;

    /// <summary>Creates the projection's tables.</summary>
    /// <param name="projection">The instance under test.</param>
    /// <param name="json">The application's JSON options; null: the defaults.</param>
    /// <exception cref="ArgumentException">Its class has no <see cref="ProjectionAttribute"/>.</exception>
    public ProjectionHarness(Projection projection, JsonSerializerOptions? json = null)
    {
        var declaration = ProjectionReader.Of(projection.GetType()).Declaration()
            ?? throw new ArgumentException($"{projection.GetType().Name} has no [Projection] attribute", nameof(projection));
        _model = new ProjectionClass(declaration, work => work(projection)) { Values = ValueSerializer.For(json) };

        // Not in memory: a failed transaction closes the connection, which would discard the tables.
        (_projection, _json, _file) = (projection, json, Path.GetTempFileName());
        _database = new SqliteDatabase(_file, [_model]);
        try
        {
            _database.Write(() => _database.Lend(mayCreate: true, projection.CreateIn));
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>
    /// Applies the next event, or the next version of a key or a saga after retracting its previous one. If the projection throws, the
    /// exception passes through and the tables are unchanged.
    /// </summary>
    /// <param name="data">An object, or JSON as <see cref="Bytes"/>. The JSON <c>null</c> with a key is a tombstone.</param>
    /// <param name="key">The event's key, the key's name or the saga's ID.</param>
    /// <param name="type">The event's type; null: the projection's <c>EventType</c>, or the name of the object's class.</param>
    /// <param name="at">When it was published.</param>
    /// <exception cref="JsonException">The data do not fit the projection's type. A node would skip the event.</exception>
    public void Apply(object data, string key = "", string? type = null, DateTimeOffset at = default)
    {
        var isKey = _model.Declaration.Source == ProjectionSource.Keys;
        type ??= _model.Declaration.EventType ?? (isKey ? "put" : TypeOf(data));
        var bytes = isKey && data is string text ? text : _model.Values.Write(data);
        var next = new StoredEvent(_last.Next, at.ToUnixTimeMilliseconds(), type, key, bytes.Memory);
        _database.Write(() =>
        {
            Project(_versions.GetValueOrDefault(key), retracts: true, isDeleted: false);
            Project(next, retracts: false, isDeleted: false);
        });
        _last = next.Offset;
        if (_model.Declaration.Source != ProjectionSource.Topic)
        {
            _versions[key] = next;
        }
    }

    /// <summary>Deletes a key or a saga, which retracts its last version.</summary>
    /// <exception cref="ArgumentException">No version of it was applied, or the projection follows a topic.</exception>
    public void Delete(string key)
    {
        var last = _versions.GetValueOrDefault(key) ?? throw new ArgumentException($"there is no key or saga '{key}'", nameof(key));
        _database.Write(() => Project(last, retracts: true, isDeleted: true));
        _versions.Remove(key);
    }

    /// <summary>Runs one SELECT on the projection's tables.</summary>
    /// <exception cref="System.Data.Common.DbException">The query is invalid.</exception>
    public Client.QueryTable Query(string sql)
    {
        using var connection = SqliteDatabase.Connect(_file, Microsoft.Data.Sqlite.SqliteOpenMode.ReadOnly);
        using var command = connection.CreateCommand();
        command.CommandText = sql;
        using var reader = command.ExecuteReader();
        string[] columns = [.. Enumerable.Range(0, reader.FieldCount).Select(reader.GetName)];
        List<object?[]> rows = [];
        while (reader.Read())
        {
            rows.Add(ModelDatabase.RowOf(reader));
        }

        return ClusterModelFactory.QueryTable(columns, rows, json: _json);
    }

    /// <summary>Deletes the database.</summary>
    public void Dispose()
    {
        _database.Dispose();
        SqliteDatabase.DeleteFiles(_file);
    }

    private string TypeOf(object? data)
    {
        var isObject = data is not (null or Bytes) && !TypeFields.IsOfFramework(data.GetType());
        return isObject && _model.Declaration.Source == ProjectionSource.Topic ? StreamEvents.TryTypeOf(data!.GetType()) ?? "" : "";
    }

    private void Project(StoredEvent? source, bool retracts, bool isDeleted)
    {
        if (source is not null && _projection.Read(source, _model, retracts, isDeleted) is { } call)
        {
            _database.Lend(mayCreate: false, call);
        }
    }
}
