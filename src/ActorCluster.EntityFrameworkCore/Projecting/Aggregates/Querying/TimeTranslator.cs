using System.Reflection;
using ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Mapping;
using ActorCluster.EntityFrameworkCore.Tables;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Query;
using Microsoft.EntityFrameworkCore.Query.SqlExpressions;
using Microsoft.EntityFrameworkCore.Storage;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Querying;

/// <summary>
/// Gives the SQL for the marks of <see cref="TimeUses"/>, and for <c>DateTime</c> and <c>UtcDateTime</c> of a time. Only here is it
/// known whether a time is <see cref="TimeColumns">text</see>. Any other time stays as it is.
/// </summary>
internal sealed class TimeTranslator(ISqlExpressionFactory sql, IRelationalTypeMappingSource types, IDatabaseProvider provider)
    : IMethodCallTranslatorPlugin, IMethodCallTranslator, IMemberTranslatorPlugin, IMemberTranslator
{
    /// <summary>The characters of <c>2027-03-01 09:00:00</c>.</summary>
    private const int SecondsLength = 19;

    /// <summary>The characters of <c>+01:00</c>.</summary>
    private const int OffsetLength = 6;

    IEnumerable<IMethodCallTranslator> IMethodCallTranslatorPlugin.Translators => [this];

    IEnumerable<IMemberTranslator> IMemberTranslatorPlugin.Translators => [this];

    private bool IsPostgres => provider.Name == Providers.Postgres;

    private RelationalTypeMapping TextMapping => types.FindMapping(typeof(string))!;

    /// <summary>Marks a time of which only the instant matters.</summary>
    public static T Instant<T>(T time) => time;

    /// <summary>Marks a time that the database must not compute with if it is text. EF Core then does that itself, or throws.</summary>
    public static T InMemory<T>(T time) => time;

    /// <summary>Stands for <c>ToUniversalTime</c>, after which the database can combine a time with those of other tables.</summary>
    public static DateTimeOffset InUtc(DateTimeOffset time) => time.ToUniversalTime();

    public SqlExpression? Translate(
        SqlExpression? instance, MethodInfo method, IReadOnlyList<SqlExpression> arguments,
        IDiagnosticsLogger<DbLoggerCategory.Query> logger)
    {
        if (method.DeclaringType != typeof(TimeTranslator))
        {
            return null;
        }

        var time = arguments[0];
        var holdsUtc = time.TypeMapping?.Converter?.ProviderClrType == typeof(DateTime);
        if (method.Name == nameof(InUtc))
        {
            return holdsUtc || IsPostgres ? time : null;
        }

        if (method.Name == nameof(InMemory))
        {
            return IsText(time) || TimeColumns.IsText(time.TypeMapping?.ElementTypeMapping?.Converter) ? null : time;
        }

        // SQLite lets a Concat or a ?: mix text into times in UTC, and EF Core then knows only the first one's mapping.
        // Its provider's own form, which the application's other entities have, is text with an offset too.
        var hasProvidersForm = time.TypeMapping is { Converter: null } mapping && mapping.ClrType == typeof(DateTimeOffset);
        var mayBeText = IsText(time) || (!IsPostgres && (holdsUtc || hasProvidersForm));
        return mayBeText ? InstantOf(time, typeof(DateTimeOffset)) : time;
    }

    public SqlExpression? Translate(
        SqlExpression? instance, MemberInfo member, Type returnType, IDiagnosticsLogger<DbLoggerCategory.Query> logger) =>
        member.Name switch
        {
            _ when instance is null || !IsText(instance) => null,
            nameof(DateTimeOffset.DateTime) => ClockOf(instance),
            nameof(DateTimeOffset.UtcDateTime) => InstantOf(instance, typeof(DateTime)),
            _ => null,
        };

    private static bool IsText(SqlExpression time) => TimeColumns.IsText(time.TypeMapping?.Converter);

    private SqlExpression InstantOf(SqlExpression time, Type type)
    {
        var mapping = (RelationalTypeMapping)types.FindMapping(typeof(DateTime))!.WithComposedConverter(ColumnConverters.ForTime(type));
        if (IsPostgres)
        {
            return Typed("timestamptz", [InMicroseconds(time)], type, mapping);
        }

        // SQLite's date functions keep only milliseconds, so the fraction goes around them.
        var offset = Text("substr", time, sql.Constant(-OffsetLength));
        var seconds = Text("datetime", sql.Add(Text("substr", time, sql.Constant(1), sql.Constant(SecondsLength)), offset));
        var fraction = Text("substr", WithoutOffset(time), sql.Constant(SecondsLength + 1));
        return Typed("trim", [IfHasOffset(time, sql.Add(seconds, fraction))], type, mapping);
    }

    /// <summary>The time as a clock at its place shows it. PostgreSQL ignores the offset when it reads a time without a zone.</summary>
    private SqlExpression ClockOf(SqlExpression time) => IsPostgres
        ? sql.Convert(InMicroseconds(time), typeof(DateTime), types.FindMapping(typeof(DateTime), "timestamp without time zone"))
        : Typed("trim", [IfHasOffset(time, WithoutOffset(time))], typeof(DateTime), types.FindMapping(typeof(DateTime)));

    /// <summary>PostgreSQL would round the seventh digit, which its provider cuts off a parameter. It refuses an empty text.</summary>
    private SqlExpression InMicroseconds(SqlExpression time)
    {
        var cut = Text("regexp_replace", time, sql.Constant("([.][0-9]{6})[0-9]"), sql.Constant(@"\1"));
        return Text("regexp_replace", cut, sql.Constant("^$"), sql.Constant("-infinity"));
    }

    private SqlExpression WithoutOffset(SqlExpression time)
    {
        var length = sql.Function("length", [time], nullable: true, [true], typeof(int));
        return Text("substr", time, sql.Constant(1), sql.Subtract(length, sql.Constant(OffsetLength)));
    }

    /// <summary>In SQLite, a time in UTC has no offset, and is its own instant.</summary>
    private SqlExpression IfHasOffset(SqlExpression time, SqlExpression result)
    {
        var sign = Text("substr", time, sql.Constant(-OffsetLength), sql.Constant(1));
        var hasOffset = sql.In(sign, [sql.Constant("+"), sql.Constant("-")]);
        return sql.Case([new(hasOffset, result)], Text("substr", time, sql.Constant(1)));
    }

    private SqlExpression Text(string function, params SqlExpression[] arguments) =>
        Typed(function, arguments, typeof(string), TextMapping);

    /// <summary>EF Core looks through a cast when it infers a type, so a function gives the type, even one that does nothing.</summary>
    private SqlExpression Typed(string function, SqlExpression[] arguments, Type type, RelationalTypeMapping? mapping) =>
        sql.Function(function, arguments, nullable: true, arguments.Select(_ => true), type, mapping);
}
