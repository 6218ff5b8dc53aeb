using System.Linq.Expressions;
using ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Mapping;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Query;
using static ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Querying.ExpressionNodes;

namespace ActorCluster.EntityFrameworkCore.Projecting.Aggregates.Querying;

/// <summary>
/// Makes a query treat <see cref="TimeColumns">times that are text</see> as .NET does. Each replacement has the same result for any
/// <see cref="DateTimeOffset"/>, so it does not matter here from which column a time comes:
/// <code>
/// visit.At &lt; now             EF.Property(visit, "At_Utc") &lt; now    the column of instants, which an index can serve
/// OrderBy(call => call.At)   OrderBy(call => Instant(call.At))     anywhere else, the instant is computed from the text
/// visit.At.Hour              visit.At.DateTime.Hour                the hour at the time's own offset
/// visit.At.ToOffset(zone)    InMemory(visit.At).ToOffset(zone)     a provider would take the text for a time
/// </code>
/// </summary>
internal sealed class TimeUses(IReadOnlyModel model) : ExpressionVisitor
{
    private static readonly HashSet<string> s_ofClock =
        ["Year", "Month", "Day", "Hour", "Minute", "Second", "Date", "DayOfWeek", "DayOfYear"];

    private static readonly HashSet<string> s_ofInstant =
        ["Equals", "Compare", "CompareTo", "LocalDateTime", "UtcTicks", "ToUniversalTime", "ToUnixTimeSeconds", "ToUnixTimeMilliseconds"];

    /// <summary>Months and years are missing, because their length depends on the local date.</summary>
    private static readonly HashSet<string> s_shifts =
        ["Add", "Subtract", "AddDays", "AddHours", "AddMinutes", "AddSeconds", "AddMilliseconds", "AddMicroseconds", "AddTicks"];

    private static readonly HashSet<string> s_ofWholeItems = ["Min", "Max", "Distinct", "Union", "Intersect", "Except", "Contains"];

    /// <summary>EF Core adds a table's query filters to a query after its interceptors have run.</summary>
    public static void RewriteFiltersOf(IMutableEntityType table)
    {
        foreach (var filter in table.GetDeclaredQueryFilters().ToList())
        {
            var rewritten = (LambdaExpression?)new TimeUses(table.Model).Visit(filter.Expression);
            if (filter.Key is { } name)
            {
                table.SetQueryFilter(name, rewritten);
            }
            else
            {
                table.SetQueryFilter(rewritten);
            }
        }
    }

    protected override Expression VisitBinary(BinaryExpression node)
    {
        if (node.NodeType == ExpressionType.Coalesce || !IsTime(node.Left.Type))
        {
            return base.VisitBinary(node);
        }

        // Two times are compared or subtracted. Otherwise a duration moves one, and the result keeps its offset.
        return IsTime(node.Right.Type)
            ? node.Update(InstantOf(node.Left), conversion: null, InstantOf(node.Right))
            : node.Update(InMemory(node.Left), conversion: null, Visit(node.Right));
    }

    protected override Expression VisitMember(MemberExpression node)
    {
        var name = node.Member.Name;
        var isTranslatedForText = name is nameof(DateTimeOffset.DateTime) or nameof(DateTimeOffset.UtcDateTime);
        if (node.Expression is not { } time || time.Type != typeof(DateTimeOffset) || isTranslatedForText)
        {
            return base.VisitMember(node);
        }

        if (s_ofClock.Contains(name))
        {
            return Expression.Property(Expression.Property(Visit(time), nameof(DateTimeOffset.DateTime)), name);
        }

        return node.Update(s_ofInstant.Contains(name) ? InstantOf(time) : InMemory(time));
    }

    protected override Expression VisitMethodCall(MethodCallExpression node)
    {
        var owner = node.Method.DeclaringType!;
        if (owner == typeof(Queryable) || owner == typeof(Enumerable))
        {
            return VisitOperator(node);
        }

        if (node is { Method.Name: "Contains", Object: { } list, Arguments: [var item] } && IsTime(item.Type) && IsListOf(item.Type, list))
        {
            return VisitOperator(Expression.Call(typeof(Enumerable), nameof(Enumerable.Contains), [item.Type], list, item));
        }

        var subtractsTime = node is { Method.Name: nameof(DateTimeOffset.Subtract), Arguments: [var other] } && IsTime(other.Type);
        var needsOnlyInstants = (IsTime(owner) || owner == typeof(object)) && (subtractsTime || s_ofInstant.Contains(node.Method.Name));
        if (needsOnlyInstants)
        {
            return node.Update(node.Object is null ? null : InstantOf(node.Object), node.Arguments.Select(InstantOf));
        }

        return node.Object?.Type == typeof(DateTimeOffset)
            ? node.Update(InMemory(node.Object), Visit(node.Arguments))
            : base.VisitMethodCall(node);
    }

    private static bool IsTime(Type type) => StoredFields.Plain(type) == typeof(DateTimeOffset);

    private static bool IsListOf(Type item, Expression list) => list.Type.IsAssignableTo(typeof(IEnumerable<>).MakeGenericType(item));

    /// <summary>A constant or a variable of the caller takes the form of the column that it meets.</summary>
    private static bool IsIndependentOfRows(Expression node) => !Of(node).Exists(part => part is ParameterExpression or QueryRootExpression);

    private static MethodCallExpression Mark(string name, Expression time) =>
        Expression.Call(typeof(TimeTranslator), name, [time.Type], time);

    /// <summary>Calls an operator such as <c>Select</c> with <c>time => Instant(time)</c>.</summary>
    private static MethodCallExpression CallWithInstants(Type operators, string name, Expression times, Type item)
    {
        var time = Expression.Parameter(item, "time");
        var instant = Expression.Lambda(Mark(nameof(TimeTranslator.Instant), time), time);
        return Expression.Call(operators, name, [item, item], times, instant);
    }

    private Expression InMemory(Expression time) => IsIndependentOfRows(time) ? time : Mark(nameof(TimeTranslator.InMemory), Visit(time));

    private MethodCallExpression VisitOperator(MethodCallExpression call)
    {
        var name = call.Method.Name;
        var operators = call.Method.DeclaringType!;
        var item = call.Method.GetGenericArguments().FirstOrDefault();
        var hasTimes = item is not null && IsTime(item);
        if (hasTimes && name is "Order" or "OrderDescending" && call.Arguments is [var times])
        {
            return CallWithInstants(operators, name.Replace("Order", "OrderBy", StringComparison.Ordinal), Visit(times), item!);
        }

        return call.Update(@object: null, call.Method.GetParameters().Zip(call.Arguments, (parameter, argument) =>
        {
            if (WithoutCasts(argument) is LambdaExpression lambda)
            {
                // A dictionary or a lookup is built in memory, and shows its keys.
                var givesKey = parameter.Name!.EndsWith("keySelector", StringComparison.OrdinalIgnoreCase)
                    && !name.StartsWith("To", StringComparison.Ordinal);
                return givesKey || name is "Min" or "Max" ? WithInstantKey(lambda, isQuoted: argument != lambda) : Visit(argument);
            }

            if (!hasTimes || !s_ofWholeItems.Contains(name) || IsIndependentOfRows(argument))
            {
                return Visit(argument);
            }

            return IsTime(argument.Type) ? InstantOf(argument) : InstantsOf(argument, operators, item!);
        }));
    }

    private Expression InstantsOf(Expression times, Type operators, Type item) => times is NewArrayExpression listed
        ? listed.Update(listed.Expressions.Select(InstantOf))
        : CallWithInstants(operators, nameof(Enumerable.Select), Visit(times), item);

    private Expression WithInstantKey(LambdaExpression selector, bool isQuoted)
    {
        var rewritten = Expression.Lambda(selector.Type, InstantOf(selector.Body), selector.Parameters);
        return isQuoted ? Expression.Quote(rewritten) : rewritten;
    }

    /// <summary>Takes a value that is compared: a time, a composite key, or anything else. The mark goes as deep as it can.</summary>
    private Expression InstantOf(Expression node) => node switch
    {
        _ when IsIndependentOfRows(node) => node,
        NewExpression { Members: not null } key => key.Update(key.Arguments.Select(InstantOf)),
        UnaryExpression { NodeType: ExpressionType.Convert } cast when IsTime(cast.Operand.Type) => cast.Update(InstantOf(cast.Operand)),
        _ when !IsTime(node.Type) => Visit(node),
        MemberExpression { Expression: { } nullable } value when IsTime(nullable.Type) => value.Update(InstantOf(nullable)),
        ConditionalExpression choice => choice.Update(Visit(choice.Test), InstantOf(choice.IfTrue), InstantOf(choice.IfFalse)),
        BinaryExpression shiftOrCoalesce when IsTime(shiftOrCoalesce.Left.Type) =>
            shiftOrCoalesce.Update(InstantOf(shiftOrCoalesce.Left), conversion: null, InstantOf(shiftOrCoalesce.Right)),
        MethodCallExpression { Object: { } time } shift when IsTime(time.Type) && s_shifts.Contains(shift.Method.Name) =>
            shift.Update(InstantOf(time), Visit(shift.Arguments)),
        _ => InstantColumnOf(node) ?? Mark(nameof(TimeTranslator.Instant), Visit(node)),
    };

    /// <returns>Null unless the time is read from an aggregate's row, and has a column of instants.</returns>
    private MethodCallExpression? InstantColumnOf(Expression time)
    {
        List<string> path = [];
        for (var step = MemberOf(time); step is var (owner, name); step = MemberOf(owner))
        {
            path.Insert(0, name);
            var isRow = owner is ParameterExpression or MemberExpression && !IsAlsoNested(owner.Type);
            if (isRow && model.FindEntityType(owner.Type)?.FindProperty(TimeColumns.InstantNameOf(path)) is { } column
                && column.IsShadowProperty())
            {
                return Expression.Call(typeof(EF), nameof(EF.Property), [time.Type], Visit(owner), Expression.Constant(column.Name));
            }
        }

        return null;
    }

    private bool IsAlsoNested(Type type) =>
        model.GetEntityTypes().SelectMany(AggregateModel.PartsOf).Any(part => part is IReadOnlyComplexType && part.ClrType == type);
}
