using ActorCluster.Client.Values.Serialization;
using ActorCluster.ReadModels;
using ActorCluster.ReadModels.Queries;

namespace ActorCluster.Tests;

internal static class QuerySteps
{
    public static IReadOnlyList<T> As<T>(this QueryTable table) => SqlValues.Of(ValueSerializer.Default).Rows<T>(table.Columns, table.Rows);

    extension(QueryService queries)
    {
        /// <summary>A linearizable query with every right.</summary>
        public Task<QueryTable> SelectAsync(string sql, int maxRows = 10, IReadOnlyDictionary<string, object?>? parameters = null) =>
            queries.RunAsync(sql, parameters, maxRows, Consistency.Linearizable, default, default);

        public async Task<string> RefusalOfAsync(string sql) =>
            (await Xunit.Assert.ThrowsAsync<QueryRefusedException>(() => queries.SelectAsync(sql))).Message;

        /// <summary>The first value of the result, or the reason why the query is refused.</summary>
        public async Task<string> ValueOrRefusalAsync(string sql)
        {
            try
            {
                return $"{(await queries.SelectAsync(sql, maxRows: 1)).Rows[0][0]}";
            }
            catch (QueryRefusedException refusal)
            {
                return refusal.Message;
            }
        }
    }
}
