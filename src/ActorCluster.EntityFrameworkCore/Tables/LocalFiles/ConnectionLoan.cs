using Microsoft.EntityFrameworkCore;

namespace ActorCluster.EntityFrameworkCore.Tables.LocalFiles;

/// <summary>Gives a context another connection string for a while. A pool of contexts would not reset that.</summary>
internal sealed class ConnectionLoan : IDisposable
{
    private readonly DbContext _db;
    private readonly string _afterwards;

    public ConnectionLoan(DbContext db, string connectionString, string afterwards)
    {
        _db = db;
        _afterwards = afterwards;
        db.Database.SetConnectionString(connectionString);
    }

    public void Dispose()
    {
        // EF Core counts the calls that open a connection, and a failure may have left some unmatched.
        _db.Database.CloseConnection();
        _db.Database.GetDbConnection().Close();
        _db.Database.SetConnectionString(_afterwards);
    }
}
